package sieve

import (
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
)

// Result is what the scripts want done.
type Result struct {
	// Actions are in the order in which the scripts came to them, except that Keep, explicit or implicit, is the last. No mailbox name and no address
	// occurs twice, but two actions may still lead to one mailbox. Without a Keep or a FileInto the message is not stored.
	Actions []Action
	// Tracked is to be remembered together with the delivery, and only with it (RFC 7352 §3).
	Tracked []Tracked
	// Failure is why a script failed, or nil. Nothing of that script is in Actions, those after it have not run, and there is a Keep (RFC 5228 §2.10.6).
	Failure *Error
}

// Kept tells whether keep is still in force: the message goes where it would without rules.
func (r *Result) Kept() bool { return len(r.Actions) > 0 && r.Actions[len(r.Actions)-1].Kind == Keep }

// Kind is the sort of an action, by the name of its command.
type Kind string

// The kinds of actions.
const (
	Keep     Kind = "keep"
	FileInto Kind = "fileinto"
	Redirect Kind = "redirect"
	Discard  Kind = "discard" // asks for nothing: it is there for the trace
	Reject   Kind = "reject"
	Ereject  Kind = "ereject"
	Vacation Kind = "vacation"
	Notify   Kind = "notify"
)

// Action is one thing to do.
type Action struct {
	Kind Kind
	// Script and Line say which command asked for it; "" and 0 for the implicit keep. Rule is the name that a comment "# rule:[name]" gives it, if any.
	Script string
	Line   int
	Rule   string
	// Root is the script given to Run that asked for it, by itself or by one that it includes; nil for Keep.
	Root *Script

	Target              // of FileInto; Keep has only Flags
	Address string      // of Redirect: a valid address without name or brackets
	Reason  string      // of Reject and Ereject
	Notice  *Notice     // of Vacation and Notify
	Edits   HeaderEdits // of Keep, FileInto and Redirect: how this copy differs from the message
}

// Target says where and how a message is stored.
type Target struct {
	Mailbox    string   // UTF-8 in NFC; "INBOX" in that spelling
	SpecialUse string   // if a mailbox has this use, it is taken in place of Mailbox (RFC 8579 §4)
	Create     bool     // make the mailbox if it is not there (RFC 5490 §3.2)
	Flags      []string // valid for IMAP, system flags in their usual spelling
}

// Notice is a message that a script wants written. Whether it may be sent (RFC 3834, RFC 5230 §4.5 and §4.6, RFC 5436 §2.7), and whether the owner may use
// From, is for the caller to say.
type Notice struct {
	From    string // "", or one valid address, perhaps with a name
	Subject string // UTF-8 in one line; the default is filled in
	Body    string
	Fcc     *Target // where a copy is filed, or nil (RFC 8580)

	// Of Vacation, which goes to the envelope's sender:
	MIME      bool          // Body is a MIME entity with its header
	Addresses []string      // more addresses of the owner
	Handle    string        // 32 hexadecimal digits; a sender gets one notice for each handle in a Period
	Period    time.Duration // 0 answers every message

	// Of Notify:
	To, Cc     []string
	Importance int // 1 is high, 2 normal, 3 low
}

// Tracked is an id for which Host.Seen is to say yes from now on.
type Tracked struct {
	ID  string // 32 hexadecimal digits
	For time.Duration
}

// Error is what is wrong with a script.
type Error struct {
	Script string
	Line   int // from 1
	Reason Reason
}

// Error returns the form in which editors look for the line (RFC 5804 §2.6).
func (e *Error) Error() string { return e.Message().Text }

// Message returns the text of Error for translation.
func (e *Error) Message() i18n.Message {
	return i18n.New("sieve.at-line", "line %d: %s", e.Line, e.Reason.Message())
}
