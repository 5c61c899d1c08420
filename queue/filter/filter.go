package filter

import (
	"context"
	"errors"
	"io"
	"net/netip"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
)

// Direction says where a message comes from and goes to.
type Direction uint8

const (
	// In is mail for our own mailboxes.
	In Direction = iota + 1
	// Out is mail for other sites.
	Out
)

// String is the direction as rules write it.
func (d Direction) String() string {
	switch d {
	case In:
		return "in"
	case Out:
		return "out"
	}
	return "no direction"
}

// Message is what a check may know. It belongs to the caller, and checks do not change it.
type Message struct {
	// QueueID names the message in logs; "" when it has none yet.
	QueueID string
	// Client is the address that the message came from; the zero Addr for mail made on this node.
	Client netip.Addr
	// ReverseName is the client's name in the DNS, if that leads back to its address (RFC 8601 §3, iprev); "": it has none, or it is not known.
	ReverseName string
	// Helo is what the client called itself, as it wrote it.
	Helo string
	// TLS is the version and the cipher of the client's connection, as OpenSSL and milters name them; "": it came in clear, or that is not known.
	TLS, Cipher string
	// From is the envelope sender, null for notifications.
	From smtp.Address
	// Recipients are those of the envelope.
	Recipients []smtp.Address
	// Account is whose login submitted the message, 0 for a stranger's.
	Account uint64
	// Login is that account's address; "" where it is not known.
	Login string
	// Late: the message was taken before, and its client has gone. Who sent it can be told of nothing but by a notice.
	Late bool
	// Fetched: it comes from a user's account on another server, so its client is not known.
	Fetched bool
	// Released: it was held because a checker was away, and an administrator has released it. It is not held for that again.
	Released bool
	// Direction tells which rules apply.
	Direction Direction
	// Open reads the content from its start, as it will be delivered. It may be called several times, also at once. It may be nil only for checks
	// that need no content.
	Open func() (io.ReadCloser, error)
	// Authenticate is called if an AllowAttachments rule matches. If it is nil, RuleSet.Check takes
	// the sender for unproven, and RuleSet.Explain for proven.
	Authenticate func(context.Context) (Authentication, error)
}

// Action is what becomes of a message. Actions are ordered by weight: of several the strongest wins.
type Action uint8

const (
	// Accept lets the message pass.
	Accept Action = iota
	// Tag lets it pass with fields on top.
	Tag
	// Junk lets it pass into the folder for unwanted mail of each mailbox.
	Junk
	// Tempfail refuses it for now (451).
	Tempfail
	// Hold takes it and keeps it in the queue until somebody releases it.
	Hold
	// Quarantine is Hold for what harms or deceives: its recipients are told that it is kept from them, and it is removed after some weeks.
	Quarantine
	// Reject refuses it for good (550).
	Reject
)

// String is the action as the trace of a message tells it.
func (a Action) String() string {
	switch a {
	case Accept:
		return "accept"
	case Tag:
		return "tag"
	case Junk:
		return "junk"
	case Tempfail:
		return "tempfail"
	case Hold:
		return "hold"
	case Quarantine:
		return "quarantine"
	case Reject:
		return "reject"
	}
	return "unknown action"
}

// Verdict is what a check says of a message. The zero Verdict accepts it.
type Verdict struct {
	Action Action
	// Final tells that a rule allowed the message explicitly: later checks are not asked.
	Final bool
	// SkipAttachments reports that the rule was an AllowAttachments rule.
	SkipAttachments bool
	// Junk tells that a check would have filed it in Junk where a stronger action won: if it is held, it goes there on its release.
	Junk bool
	// JunkFor overrides Action for the accounts that blocked (true) or allowed (false) the sender.
	// It counts only if the message is delivered at once.
	JunkFor map[store.AccountID]bool
	// Unchecked tells that a checker was away without which the message is not to pass: if it is held, it is checked on its release.
	Unchecked bool
	// Headers are complete fields with CRLF, to be put on top of the message in this order whenever it is taken.
	Headers []string
	// Changes are made to the fields that the message has already, counted as Message.Open shows them.
	Changes []mime.HeaderChange
	// Reply is the text behind "550 5.7.1" or "451 4.7.1"; printable ASCII. "" with other actions.
	Reply string
	// Rules are the ids of the rules that counted, in their order.
	Rules []string
	// Notes are what other checks found, for the message's trace: "clamd: virus Eicar-Signature".
	Notes []string
	// Signs speak for or against its being spam, and decide nothing by themselves: the scorer around the checks sums them.
	Signs []Sign
}

// Sign is something about a message that counts towards its spam score.
type Sign struct {
	// Name stands in a header field and in the trace: capitals, digits and underscores, "SPF_FAIL". Never a stranger's text.
	Name string
	// Points are positive for spam and negative against it. By default a message with 5 in all is filed in Junk.
	Points float64
}

// Adds tells whether the message is changed by the verdict.
func (v *Verdict) Adds() bool { return len(v.Headers)+len(v.Changes) > 0 }

// merge adds what the next check said.
func (v *Verdict) merge(next Verdict) {
	v.Junk = v.Junk || next.Junk || min(v.Action, next.Action) == Junk
	if next.JunkFor != nil {
		v.JunkFor = next.JunkFor
	}
	v.Unchecked = v.Unchecked || next.Unchecked
	if next.Action > v.Action {
		v.Action, v.Reply = next.Action, next.Reply
	}
	v.Final = next.Final
	v.SkipAttachments = v.SkipAttachments || next.SkipAttachments
	v.Headers = append(v.Headers, next.Headers...)
	v.Rules = append(v.Rules, next.Rules...)
	v.Notes = append(v.Notes, next.Notes...)
	v.Signs = append(v.Signs, next.Signs...)
	for _, c := range next.Changes {
		if !slices.Contains(v.Changes, c) {
			v.Changes = append(v.Changes, c)
		}
	}
}

// ErrUndecided is wrapped by errors of Check when the message could not be judged: time ran out or a check failed. The message must neither
// be delivered nor refused for good on that account.
var ErrUndecided = errors.New("filtering did not finish")

// ErrNoContent is wrapped by errors of Check when a check needs the content and Message.Open is nil.
var ErrNoContent = errors.New("the message content is not available")

// Checker is one check.
type Checker interface {
	// Check returns soon after ctx ends. With an error, the Verdict says only what is certain nevertheless.
	Check(ctx context.Context, m *Message) (Verdict, error)
	// NeedsContent tells whether Check may call Message.Open for messages of the direction.
	NeedsContent(d Direction) bool
}

// Reason returns the text for the trace and the queue.
func (v Verdict) Reason() string {
	reasons := v.Notes
	if v.Reply != "" {
		reasons = append([]string{v.Reply}, reasons...)
	} else if len(v.Rules) > 0 {
		reasons = append([]string{v.Action.String() + " by rule " + strings.Join(v.Rules, ", ")}, reasons...)
	}
	return strings.Join(reasons, "; ")
}
