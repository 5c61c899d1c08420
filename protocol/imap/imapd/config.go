package imapd

import (
	"cmp"
	"context"
	"crypto/tls"
	"io"
	"log/slog"
	"net/netip"
	"time"

	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/protocol/sasl"
	"github.com/quorumail/quorumail/protocol/sortkey"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Store is the node's copy of the mail, and the way to change it. Its errors are those of package store.
type Store interface {
	// View is a consistent snapshot of the node's own state. It must be closed.
	View() View
	// ReadBarrier returns when this node has applied everything that was acknowledged anywhere before the call.
	ReadBarrier(ctx context.Context) error
	// Propose makes a change and returns when it is applied on this node, and does not wait on where the quorum is lost meanwhile.
	Propose(ctx context.Context, fill func(*storepb.Command)) (*storepb.Result, error)
	// NewBody begins a message body; store.ErrUnavailable or store.ErrNoSpace when this node cannot take one now.
	NewBody() (Body, error)
	// AddMessage ends the body and places the message. It returns when the command was applied on this node, and does not wait on where the
	// quorum is lost meanwhile.
	AddMessage(ctx context.Context, body Body, msg *storepb.AddMessage) (*storepb.Result, error)
	// AppendMessages is AddMessage for several messages, each with its body, all of them or none, and for a message that takes the place of another.
	// store.ErrTooLarge: not so many at once.
	AppendMessages(ctx context.Context, bodies []Body, op *storepb.AppendMessages) (*storepb.Result, error)
	// OpenBody reads the raw bytes of a body, wherever in the cluster they are. If ctx has ended,
	// it still opens a body that is on this node (package bodywait).
	OpenBody(ctx context.Context, id store.BodyID) (BodyReader, error)
	// Watch reports changes of a mailbox; mailbox 0: of the account's list of mailboxes; store.AnyMailbox: of any of both; store.Annotations: of annotations.
	Watch(account store.AccountID, mailbox store.MailboxID) Watch
	// Ready is nil, or says why this node cannot work now: store.ErrUnavailable, or store.ErrNoSpace when it only takes no new mail.
	Ready() error
}

// View reads the state at one moment. Errors wrap store.ErrNotFound for what does not exist.
type View interface {
	// Mailboxes are the mailboxes of an account, in no promised order.
	Mailboxes(account store.AccountID) ([]*storepb.Mailbox, error)
	MailboxByName(account store.AccountID, name string) (*storepb.Mailbox, error)
	Mailbox(account store.AccountID, mailbox store.MailboxID) (*storepb.Mailbox, error)
	// SharedUIDs are those of a mailbox's messages, ascending, in an array that others have, too, and nobody changes; nil where the node keeps none.
	SharedUIDs(account store.AccountID, mailbox store.MailboxID) []uint32
	// Outline spares SELECT a walk through all entries, if ok: it has the sequence number of the first unseen message and the UID of the last seen one, 0 for
	// none, and calls keywords with each distinct list of keywords at least once, in UID order.
	Outline(account store.AccountID, mailbox store.MailboxID, keywords func([]string)) (firstUnseen, lastSeen uint32, ok bool)
	// Entry is a message of a mailbox. It is shared with others, and must not be changed.
	Entry(account store.AccountID, mailbox store.MailboxID, uid store.UID) (*storepb.Entry, error)
	// Entries calls f for the messages from a UID on, ascending, until f answers false. The entries
	// are shared with others: f may keep them, and must not change them.
	Entries(account store.AccountID, mailbox store.MailboxID, from store.UID, f func(store.UID, *storepb.Entry) bool) error
	// ChangesSince calls f for each message that was added, changed or expunged after a mod-sequence.
	ChangesSince(account store.AccountID, mailbox store.MailboxID, since store.ModSeq, f func(Change) bool) error
	// Emails calls f for the immutable parts of messages, in the order of ids, until f answers false. i is the id's place in ids; those that do
	// not exist are left out.
	Emails(ids []store.EmailID, f func(i int, e *storepb.Email) bool) error
	// Threads are those of emails, in the same order; 0 where there is none yet.
	Threads(ids []store.EmailID) ([]store.ThreadID, error)
	// Quota is what an account uses and may use.
	Quota(account store.AccountID) (Quota, error)
	// Subscriptions are the names of the mailboxes to which an account is subscribed; they need not exist.
	Subscriptions(account store.AccountID) ([]string, error)
	Sharing
	Close()
}

// BodyLocator is a View that knows where bodies are. With any other View, all bodies count as local.
type BodyLocator interface {
	// IsTiered reports whether a body is in the object store.
	IsTiered(store.BodyID) (bool, error)
	// IsMissing reports whether a body is noted as missing on a node.
	IsMissing(store.ServerID, store.BodyID) (bool, error)
	// IsLost reports whether waiting will not bring an unreadable body back.
	IsLost(store.BodyID) (bool, error)
}

// Quota is what an account uses, and up to what it may; a limit of 0 is none.
type Quota struct {
	Bytes, MaxBytes       int64
	Messages, MaxMessages int64
}

// Sharing is what a View knows of mailboxes that accounts share, and of annotations.
type Sharing interface {
	Account(store.AccountID) (*storepb.Account, error)
	AccountByAddress(address string) (*storepb.Account, error)
	// AccountByShared finds the account whose mailboxes are shown below "Shared/" and the name.
	AccountByShared(name string) (*storepb.Account, error)
	// SharedWith lists the mailboxes of others that an account may look up.
	SharedWith(reader store.AccountID) ([]store.SharedMailbox, error)
	// Rights are all with an account's own mailbox.
	Rights(reader, owner store.AccountID, mailbox store.MailboxID) (store.Rights, error)
	MailboxRights(owner store.AccountID, mailbox store.MailboxID) ([]store.MailboxRights, error)
	// Seen tells which messages of another account's mailbox a reader has read, and UnseenBy counts the others.
	Seen(reader, owner store.AccountID, mailbox store.MailboxID) (func(store.UID) bool, error)
	UnseenBy(reader, owner store.AccountID, mailbox store.MailboxID) (uint32, error)
	// Metadata lists the annotations of a mailbox; with mailbox 0 those of the server as the account sees it.
	Metadata(account store.AccountID, mailbox store.MailboxID) ([]store.Annotation, error)
	// EachAnnotation calls f for those of all mailboxes of an account, and with mailbox 0 for those of the server. The values are good until f returns.
	EachAnnotation(account store.AccountID, f func(store.MailboxID, store.Annotation)) error
}

// Change is the last change of a message.
type Change struct {
	UID      store.UID
	ModSeq   store.ModSeq
	Expunged bool
}

// Body takes a message's bytes while they arrive.
type Body interface {
	io.Writer
	// Abort drops what was written. It does nothing once the body was handed to AddMessage.
	Abort()
}

// BodyReader gives the raw bytes of a body.
type BodyReader interface {
	io.ReaderAt
	io.Closer
	Size() int64
}

// Watch reports changes.
type Watch interface {
	// C receives after changes; several of them may be reported as one.
	C() <-chan struct{}
	// Follow makes it report changes of these, too, in the place of those that the call before named. The zero MailboxRef stands for who may see what.
	Follow([]state.MailboxRef)
	Close()
}

// Identity is who logged in.
type Identity struct {
	Account store.AccountID
	Address string // the account's canonical address
}

// Auth checks passwords.
type Auth interface {
	// Authenticate answers store.ErrDenied (wrong, unknown or suspended: never which) or store.ErrUnavailable,
	// with store.ErrTooMany where failures have to be waited for.
	Authenticate(ctx context.Context, remote netip.Addr, user, password string) (Identity, error)
}

// SCRAMAuth is an Auth that also checks logins in which the client shows that it knows the password and does not send it (RFC 7677).
type SCRAMAuth interface {
	Auth
	// SCRAMParameters tells what a user's keys were made with, made up where there are none; sasl.SCRAMExchange has more.
	SCRAMParameters(ctx context.Context, user string) (salt []byte, iterations int, err error)
	// FinishSCRAM is Authenticate for a client that proves to know the password of some keys.
	FinishSCRAM(ctx context.Context, remote netip.Addr, user string, proves func(sasl.SCRAM) bool) (Identity, error)
}

// AuthFunc makes an Auth of a function.
type AuthFunc func(ctx context.Context, remote netip.Addr, user, password string) (Identity, error)

// Authenticate implements Auth.
func (f AuthFunc) Authenticate(ctx context.Context, remote netip.Addr, user, password string) (Identity, error) {
	return f(ctx, remote, user, password)
}

// Counts are the limits that can follow settings: a session takes them as they are when it begins. A zero field takes its default.
type Counts struct {
	SessionsPerAddress  int // at once from one IPv4 address or IPv6 /64, loopback and those that logged in excepted; 100. Over it: BYE.
	SessionsPerUser     int // at once of one account from such an address; SessionsPerAddress. Over it: NO [UNAVAILABLE].
	CommandsBeforeLogin int // of a session; 100. Over it: BYE.
	FailedLogins        int // of a session before BYE; 3

	MessageBytes int64 // one message of APPEND; 50 MiB. Over it: NO [TOOBIG].
	LineBytes    int   // a command line; 64 KiB. Over it: BYE.
	LiteralBytes int64 // the other literals of a command; 64 KiB. Over it: NO [TOOBIG].
	Depth        int   // parentheses in each other; 32. Over it: BAD.
	SearchDepth  int   // keys of SEARCH in each other; 32. Over it: BAD.
	SetRanges    int   // of a message set; imap.MaxRanges. Over it: BAD.

	Idle  time.Duration // between commands, and in IDLE without DONE (RFC 9051 §5.4: at least 30 min); 31 min. Over it: BYE.
	Write time.Duration // for a piece of a response to leave; 1 min. Over it the connection is closed.
}

// Limits bound what clients can use. A zero field takes its default.
type Limits struct {
	Counts
	Sessions           int           // at once in all; 4,000. Over it: BYE.
	AppendMessages     int           // of one APPEND (RFC 3502), of which each holds an upload until all are there; 10. Over it: NO [LIMIT].
	Errors             int           // commands answered BAD in a row before BYE; 25
	KeywordsPerMessage int           // 64. Over it: NO [LIMIT].
	NotAuthenticated   time.Duration // from the greeting to the login; 60 s. Over it: BYE.
	IdleNews           time.Duration // between signs of life in IDLE, so that middleboxes keep the connection and dead clients are noticed; 2 min
	SearchNews         time.Duration // between signs of life while a SEARCH, SORT or THREAD takes long; 10 s
	ChangeNews         time.Duration // between signs of life while a change waits for the store; 10 s
	Literal            time.Duration // between bytes of a command or message that the client has begun; 3 min. Over it the connection is closed.
	Handshake          time.Duration // for TLS; 30 s. Over it the connection is closed.
	Barrier            time.Duration // for ReadBarrier; 4 s. Over it: NO [UNAVAILABLE].
	Login              time.Duration // for Auth to check a password; Barrier if that is set, else sasl.LoginTimeout. Over it the same.
	Propose            time.Duration // for a change, with its wait for admission; 10 min. Over it: NO [UNAVAILABLE], or BYE if it may have happened.
	Accept             time.Duration // for the end of an APPEND, and a second more for each 100,000 bytes; 30 s. Over it the same.
	Drain              time.Duration // for commands in progress once Serve is cancelled; 10 s. Over it: BYE, and over it once more the connection is closed.
}

func (c *Counts) fill() {
	c.SessionsPerAddress = cmp.Or(c.SessionsPerAddress, 100)
	c.SessionsPerUser = cmp.Or(c.SessionsPerUser, c.SessionsPerAddress)
	c.CommandsBeforeLogin = cmp.Or(c.CommandsBeforeLogin, 100)
	c.FailedLogins = cmp.Or(c.FailedLogins, 3)
	c.MessageBytes = cmp.Or(c.MessageBytes, 50<<20)
	c.LineBytes = cmp.Or(c.LineBytes, 64<<10)
	c.LiteralBytes = cmp.Or(c.LiteralBytes, 64<<10)
	c.Depth = cmp.Or(c.Depth, 32)
	c.SearchDepth = cmp.Or(c.SearchDepth, 32)
	c.SetRanges = cmp.Or(c.SetRanges, imap.MaxRanges)
	c.Idle = cmp.Or(c.Idle, 31*time.Minute)
	c.Write = cmp.Or(c.Write, time.Minute)
}

func (l *Limits) fill() {
	l.Counts.fill()
	l.Sessions = cmp.Or(l.Sessions, 4000)
	l.AppendMessages = cmp.Or(l.AppendMessages, 10)
	l.Errors = cmp.Or(l.Errors, 25)
	l.KeywordsPerMessage = cmp.Or(l.KeywordsPerMessage, 64)
	l.NotAuthenticated = cmp.Or(l.NotAuthenticated, time.Minute)
	l.IdleNews = cmp.Or(l.IdleNews, 2*time.Minute)
	l.SearchNews = cmp.Or(l.SearchNews, 10*time.Second)
	l.ChangeNews = cmp.Or(l.ChangeNews, 10*time.Second)
	l.Literal = cmp.Or(l.Literal, 3*time.Minute)
	l.Handshake = cmp.Or(l.Handshake, 30*time.Second)
	l.Login = cmp.Or(l.Login, l.Barrier, sasl.LoginTimeout)
	l.Barrier = cmp.Or(l.Barrier, 4*time.Second)
	l.Propose = cmp.Or(l.Propose, 10*time.Minute)
	l.Accept = cmp.Or(l.Accept, 30*time.Second)
	l.Drain = cmp.Or(l.Drain, 10*time.Second)
}

// Config says how a Server behaves.
type Config struct {
	Hostname string         // in the greeting; required
	Self     store.ServerID // this node, for BodyLocator.IsMissing

	// TLS enables STARTTLS. Nil: none. For TLS from the first byte hand Serve a listener whose connections are *tls.Conn.
	TLS *tls.Config
	// AllowPlainAuth takes passwords from loopback clients without TLS.
	AllowPlainAuth bool
	// WithholdSCRAM is whether SCRAM is left out of the offer; nil: it is not. A client that asks for it can use it all the same.
	WithholdSCRAM func() bool

	Store Store // required
	Auth  Auth  // required; SCRAM-SHA-256 is offered where it is a SCRAMAuth
	// OfferChannelBinding tells whether SCRAM-SHA-256-PLUS is offered, where the connection has something to bind to; nil: it is not. Clients may use it all the same.
	OfferChannelBinding func() bool
	// Credentials is a text that changes whenever the sessions of an account have to end. Nil: the session of a front end's client cannot go on at
	// another node once it has logged in.
	Credentials func(store.AccountID) (string, error)
	// RequireDatedBookmarks reports whether to refuse a front end's bookmark that has no time of
	// issue, as nodes before format 9 write it. Nil: such bookmarks are accepted.
	RequireDatedBookmarks func() bool
	// AnnounceShare is called before a user changes an ACL, to notify the mailbox's owner. If it fails,
	// the ACL stays as it is. Nil: nobody is notified.
	AnnounceShare func(ctx context.Context, actor store.AccountID, op *storepb.SetRights) error
	// URLKeys keeps the keys of URLAUTH (RFC 4467). Nil: URLAUTH is not offered.
	URLKeys URLKeys
	// Memory is the budget that commands draw on; nil: no bound.
	Memory *membudget.Budget
	// Texts spares searches the reading of messages; nil: all are read.
	Texts TextIndex
	// SortKeys caches the keys of SORT; nil: the server has its own cache.
	SortKeys *sortkey.Cache

	Limits Limits
	// Counts, when set, is asked with each connection and login in the place of those in Limits.
	Counts func() Counts
	// OnCrowded is told of an account whose login was refused because of Counts.SessionsPerUser; nil: nobody is.
	OnCrowded func(account store.AccountID, remote netip.Addr)

	Metrics *Metrics         // nil: none
	Logger  *slog.Logger     // nil: none
	Now     func() time.Time // nil: time.Now; the dates of messages, not deadlines
}

// counts are those that hold now.
func (c *Config) counts() Counts {
	if c.Counts == nil {
		return c.Limits.Counts
	}
	now := c.Counts()
	now.fill()
	return now
}

func (c *Config) validate() error {
	switch {
	case c.Hostname == "":
		return store.Errorf(store.ErrInvalid, "imapd: no host name")
	case c.Store == nil || c.Auth == nil:
		return store.Errorf(store.ErrInvalid, "imapd: Store and Auth are required")
	}
	return nil
}

func (c *Config) fill() {
	c.Logger = cmp.Or(c.Logger, slog.New(slog.DiscardHandler))
	if c.Now == nil {
		c.Now = time.Now
	}
	c.Metrics = cmp.Or(c.Metrics, NewMetrics())
	if c.SortKeys == nil {
		c.SortKeys = sortkey.New(c.Memory)
	}
	c.Limits.fill()
}
