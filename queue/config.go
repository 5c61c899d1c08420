package queue

import (
	"cmp"
	"context"
	"io"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Store is this node's copy of the state; *replica.Replica is one, but for the types of bodies.
type Store interface {
	// Propose carries out a command; errors are those of package store.
	Propose(ctx context.Context, fill func(*storepb.Command)) (*storepb.Result, error)
	View() *state.View
	// OpenBody reads a message's bytes, wherever they are. For Rules the reader must be an io.ReaderAt, too.
	// If ctx has ended, it still opens a body that is on this node (package bodywait).
	OpenBody(ctx context.Context, id store.BodyID) (io.ReadCloser, error)
	// AddMessage takes a message whose bytes write writes; write may fail, and is called once.
	AddMessage(ctx context.Context, msg *storepb.AddMessage, write func(io.Writer) error) (*storepb.Result, error)
	// ReadBarrier returns when this node knows all that was acknowledged before.
	ReadBarrier(ctx context.Context) error
	// Ready is nil when this node has the quorum.
	Ready() error
}

// Sender hands messages to other systems.
type Sender interface {
	// Destination names what the mail for a domain is handed to: domains with the same one are tried, spared and served together. It does
	// not begin with a space, may change at any time, and is asked often.
	Destination(domain string) string
	// Send hands one message on to recipients, of one destination when they were chosen, and says for each what became of it. It ends
	// soon after ctx does, but for answers that m.LastWord says to wait for.
	Send(ctx context.Context, m *Message, recipients []*storepb.QueueEntry) []Outcome
}

// Message is a message to be sent.
type Message struct {
	*storepb.QueueMessage
	// Summary is what package mime made of it.
	Summary []byte
	// Origin is how it came, for a Judge; nil where its trace is gone.
	Origin *storepb.Origin
	// PassedBy is the address of this site that passes it on, for Mail.Sign; "": none does.
	PassedBy string
	// List is the mailing list that sends this copy to a member, for Mail.Sign; "": it is no such copy.
	List string
	// FromRewritten tells Mail.Sign that From has been replaced by an address in the domain of PassedBy.
	FromRewritten bool
	// Unconverted reads a forwarded message as it was before its conversion, for Mail.Sign; nil: there was none.
	Unconverted func(context.Context) (io.ReadCloser, error)
	// Open reads its bytes as they are stored; for a Judge, below our own trace fields. It may be called more than once.
	Open func(context.Context) (io.ReadCloser, error)
	// LastWord is called by a Sender that has sent all of the message but its end, and says whether the end may go out to these recipients: from then on
	// only the other system knows whether it took the message. An error: it may not. The answer is awaited under the context that comes back.
	LastWord func(ctx context.Context, recipients []*storepb.QueueEntry) (answer context.Context, err error)
	// approach knows what other attempts met at the servers that this one finds; nil: nothing is known.
	probe *hostProbe
	// body is the id of the message's bytes.
	body store.BodyID
	// unavailable has the error of the last Open that failed with bodywait.ErrUnavailable. Copies
	// of the Message share it.
	unavailable *atomic.Pointer[error]
}

// Resolver finds who gets the mail of an address.
type Resolver interface {
	// Resolve lists the mailboxes and addresses behind an address of this site. local is false when its domain is of another.
	// store.ErrNotFound: the domain is of this site and the address is not.
	Resolve(ctx context.Context, address smtp.Address) (boxes []state.Recipient, local bool, err error)
	// Postmaster lists who gets mail that only a human can deal with.
	Postmaster(ctx context.Context) ([]state.Recipient, error)
}

// Judge checks messages that were taken before their checks were done.
type Judge interface {
	Judge(ctx context.Context, m *Message, recipients []*storepb.QueueEntry) (Verdict, error)
}

// Verdict is what the checks say. The zero value: take it.
type Verdict struct {
	Reject, Tempfail, Hold bool
	Quarantine             bool                // hold it, for it harms or deceives
	Junk                   bool                // take it into the folders for unwanted mail
	Unchecked              bool                // Hold: a checker was away, so on its release it is judged anew
	Stranger               bool                // its sender may be forged, and is told of nothing that checks do; counts beside an error, too
	Headers                []string            // complete fields to put on top
	Changes                []mime.HeaderChange // of the fields that it has
	Reason                 string              // for people
}

// Cluster tells of the members.
type Cluster interface {
	// IsLeader tells whether this node leads, as far as it knows.
	IsLeader() bool
	// Standings tells of every member, this node too, how it stands. It asks those of whom nothing is known, and ends when ctx does.
	Standings(ctx context.Context) map[store.ServerID]Standing
}

// Standing is what is known of a node that owns entries, or might.
type Standing uint8

// The standings. Silent is the zero value: what is not known is neither alive nor dead.
const (
	Silent  Standing = iota // it does not answer: it may be slow, cut off or dead
	Working                 // it works on queues, and takes more
	Unable                  // its process runs, and begins nothing: its disk is low, it is behind, it stops
	Gone                    // no process of it runs
)

// NoticeWriter writes the notice (RFC 3464) that a sender gets.
type NoticeWriter interface {
	// Write writes the whole notice, header and all.
	Write(ctx context.Context, w io.Writer, n Notice) error
}

// Notice is what a sender is to be told of recipients of one message, all of the same kind.
type Notice struct {
	ID         string // its own Message-ID's left side
	Kind       store.Notice
	To         string // who is told: the sender, or a postmaster
	Elsewhere  bool   // that is somebody at another system
	Domain     string // of this site, whose postmaster tells it; "": any
	Postmaster bool   // the sender cannot be told
	Message    *Message
	Recipients []*storepb.QueueEntry
	RetryUntil time.Time // of a delayed message
	Now        time.Time
	BodyLost   bool // the notice cannot quote the message
}

// Config says what a Manager works with. Fields without a default are required.
type Config struct {
	Self     store.ServerID
	Store    Store
	Sender   Sender
	Resolver Resolver
	// Members returns the check of a message's final recipients. It may be nil, or return nil.
	Members func(context.Context, *Message) MemberCheck
	Judge   Judge // nil: nothing is checked here
	Rules   Rules // nil: nobody has rules
	Gate    Gate  // nil: all remote recipients are tried
	Lists   Lists // nil: mail to a mailing list waits
	Cluster Cluster
	Notices NoticeWriter
	// Scheduled is asked before scheduled mail leaves. Nil: only the suspension or removal of its
	// sender holds it, and nobody is notified.
	Scheduled ScheduledSenders
	// Junk finds an account's folder for unwanted mail; 0: it has none, and gets that in INBOX. Nil: nobody has one.
	Junk func(store.AccountID) store.MailboxID
	// SenderDecisions returns the recipients who blocked (true) or allowed (false) the sender of a
	// stored message, and notes for the trace. It overrides Verdict.Junk. Nil: there are none.
	SenderDecisions func(mime.Header, []state.Recipient) (junk map[store.AccountID]bool, notes []string)

	// Policy is asked for each decision, so that it can follow settings. Nil: the defaults.
	Policy func() Policy
	// Jobs at once; default 100.
	Jobs int
	// PerDestination is how many of them may be for one of Sender's destinations; it is asked for again and again. Nil: 20.
	PerDestination func() int
	// InMemory is how many due entries are in memory at most; default 10,000.
	InMemory int
	// Inside is how long work may take in which no other system takes part; default 30 min. An attempt at another system has no such limit, or a
	// large message would never get through a slow line: each of its steps has its own time (RFC 5321 §4.5.3.2).
	Inside time.Duration
	// Finish is how long the end waits for what is under way; default 10 s.
	Finish time.Duration
	// TakeOver is how long an owner must be unable to work before its entries go to others; default 3 s. The leader looks three times as often.
	TakeOver time.Duration
	// Silence is how long an owner must be silent before others also try what it had sent to its end: its word may come until then. Default
	// 11 min, for another system may take 10 to answer (RFC 5321 §4.5.3.2.6).
	Silence time.Duration

	Metrics *Metrics         // nil: none
	Logger  *slog.Logger     // nil: none
	Now     func() time.Time // nil: time.Now
}

func (c Config) withDefaults() (Config, error) {
	if c.Self == "" || c.Store == nil || c.Sender == nil || c.Resolver == nil || c.Cluster == nil || c.Notices == nil {
		return c, store.Errorf(store.ErrInvalid, "queue: a required Config field is not set")
	}
	if c.Policy == nil {
		c.Policy = func() Policy { return Policy{} }
	}
	c.Jobs = cmp.Or(c.Jobs, 100)
	if c.PerDestination == nil {
		c.PerDestination = func() int { return 20 }
	}
	c.InMemory = cmp.Or(c.InMemory, 10_000)
	c.Inside = cmp.Or(c.Inside, 30*time.Minute)
	c.Finish = cmp.Or(c.Finish, 10*time.Second)
	c.TakeOver = cmp.Or(c.TakeOver, 3*time.Second)
	c.Silence = cmp.Or(c.Silence, 11*time.Minute)
	c.Metrics = cmp.Or(c.Metrics, NewMetrics())
	c.Logger = cmp.Or(c.Logger, slog.New(slog.DiscardHandler))
	c.Logger = c.Logger.With("pkg", "queue")
	if c.Now == nil {
		c.Now = time.Now
	}
	return c, nil
}
