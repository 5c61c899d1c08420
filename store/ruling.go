package store

// RulingKind says what an account's own rules made of a message. The numbers are part of the replicated format.
type RulingKind uint32

// The kinds of storepb.Ruling.
const (
	RulingNone    RulingKind = 0 // no rule is in force
	RulingMade    RulingKind = 1 // its copies say what becomes of the message; without any it is discarded
	RulingLater   RulingKind = 2 // the rules are to run from the queue "local"
	RulingRefused RulingKind = 3 // the recipient does not take the message, and the proposer says so to its sender
	RulingExempt  RulingKind = 4 // the site has something to tell that no rule may hide
)
