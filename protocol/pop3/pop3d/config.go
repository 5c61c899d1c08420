package pop3d

import (
	"cmp"
	"context"
	"crypto/tls"
	"io"
	"log/slog"
	"net/netip"
	"time"

	"github.com/quorumail/quorumail/protocol/sasl"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Store is the node's copy of the mail, and the way to change it. Its errors are those of package store.
type Store interface {
	// View is a consistent snapshot of the node's own state. It must be closed.
	View() View
	// Propose makes a change and returns when it is applied on this node, and does not wait on where the quorum is lost meanwhile.
	Propose(ctx context.Context, fill func(*storepb.Command)) (*storepb.Result, error)
	// OpenBody reads the raw bytes of a body, wherever in the cluster they are.
	OpenBody(ctx context.Context, id store.BodyID) (BodyReader, error)
	// Ready is nil, or says why this node cannot work now: store.ErrUnavailable, or store.ErrNoSpace when it only takes no new mail.
	Ready() error
}

// View reads the state at one moment. Errors wrap store.ErrNotFound for what does not exist.
type View interface {
	MailboxByName(account store.AccountID, name string) (*storepb.Mailbox, error)
	// Entries calls f for the messages from a UID on, ascending, until f answers false.
	Entries(account store.AccountID, mailbox store.MailboxID, from store.UID, f func(store.UID, *storepb.Entry) bool) error
	// Emails calls f for the immutable parts of messages, in the order of ids, until f answers false. i is the id's place in ids; those that do
	// not exist are left out.
	Emails(ids []store.EmailID, f func(i int, e *storepb.Email) bool) error
	// MaildropLock is the lock that holds now; nil: none does.
	MaildropLock(account store.AccountID) (*storepb.MaildropLock, error)
	// MaildropLocks calls f for each lock that holds now, until f answers false.
	MaildropLocks(f func(store.AccountID, *storepb.MaildropLock) bool) error
	Close()
}

// BodyReader gives the raw bytes of a body.
type BodyReader interface {
	io.ReaderAt
	io.Closer
	Size() int64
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
	// SCRAMParameters are what a login by SCRAM-SHA-256 begins with: sasl.SCRAMExchange.
	SCRAMParameters(ctx context.Context, user string) (salt []byte, iterations int, err error)
	// FinishSCRAM ends such a login; its errors are those of Authenticate.
	FinishSCRAM(ctx context.Context, remote netip.Addr, user string, proves func(sasl.SCRAM) bool) (Identity, error)
}

// Counts bound the sessions of one client. A zero field takes its default.
type Counts struct {
	SessionsPerAddress int // at once from one IPv4 address or IPv6 /64, loopback and those that logged in excepted; 100. Over it the connection is refused.
	SessionsPerUser    int // at once of one account from such an address; SessionsPerAddress. Over it the login is refused.
}

func (c *Counts) fill() {
	c.SessionsPerAddress = cmp.Or(c.SessionsPerAddress, 100)
	c.SessionsPerUser = cmp.Or(c.SessionsPerUser, c.SessionsPerAddress)
}

// Limits bound what clients can use. A zero field takes its default.
type Limits struct {
	Counts
	Sessions         int           // at once in all; 4,000. Over it the connection is refused.
	Messages         int           // that a session shows, the oldest ones; 1,000,000
	Deletions        int           // of a session; as many as one command deletes, 20,000. Over it DELE is refused.
	FailedLogins     int           // of a session before its end; 3
	Errors           int           // commands in a row that make no sense before the end of the session; 25
	NotAuthenticated time.Duration // from the greeting to the login; 60 s. Over it the connection is closed.
	Idle             time.Duration // between commands (RFC 1939 §3: at least 10 min); 10 min. Over it the connection is closed, and nothing deleted.
	Line             time.Duration // between bytes of a command that the client has begun; 1 min. Over it the same.
	Write            time.Duration // for a piece of a reply to leave; 1 min. Over it the same.
	Handshake        time.Duration // for TLS; 30 s. Over it the same.
	Barrier          time.Duration // for Auth.SCRAMParameters; 4 s. Over it the login is refused.
	Propose          time.Duration // for a change in a busy cluster; 1 min. Over it: -ERR [SYS/TEMP], or no reply to a QUIT that may have deleted.
	Busy             time.Duration // that a login waits for a session that is about to end; 1 s. Over it: -ERR [IN-USE].
	Locks            time.Duration // between two looks for locks of sessions that have ended; 5 s
	Drain            time.Duration // for commands in progress once Serve is cancelled; 10 s. Over it once more the connection is closed.
}

func (l *Limits) fill() {
	l.Counts.fill()
	l.Sessions = cmp.Or(l.Sessions, 4000)
	l.Messages = cmp.Or(l.Messages, 1_000_000)
	l.Deletions = cmp.Or(l.Deletions, state.MaxMessages)
	l.FailedLogins = cmp.Or(l.FailedLogins, 3)
	l.Errors = cmp.Or(l.Errors, 25)
	l.NotAuthenticated = cmp.Or(l.NotAuthenticated, time.Minute)
	l.Idle = cmp.Or(l.Idle, 10*time.Minute)
	l.Line = cmp.Or(l.Line, time.Minute)
	l.Write = cmp.Or(l.Write, time.Minute)
	l.Handshake = cmp.Or(l.Handshake, 30*time.Second)
	l.Barrier = cmp.Or(l.Barrier, 4*time.Second)
	l.Propose = cmp.Or(l.Propose, time.Minute)
	l.Busy = cmp.Or(l.Busy, time.Second)
	l.Locks = cmp.Or(l.Locks, 5*time.Second)
	l.Drain = cmp.Or(l.Drain, 10*time.Second)
}

// Config says how a Server behaves.
type Config struct {
	Hostname string // in the greeting; required

	// TLS enables STLS. Nil: none. For TLS from the first byte hand Serve a listener whose connections are *tls.Conn.
	TLS *tls.Config
	// AllowPlainAuth takes passwords from loopback clients without TLS.
	AllowPlainAuth bool
	// WithholdSCRAM is whether SCRAM is left out of the offer; nil: it is not. A client that asks for it can use it all the same.
	WithholdSCRAM func() bool

	Store Store // required
	Auth  Auth  // required
	// Dead tells whether a server runs no more, as far as can be known: the lock of one of its sessions may be taken over. Nil: none does.
	Dead func(context.Context, store.ServerID) bool

	Limits Limits
	// Counts, when set, is asked with each connection and login in the place of those in Limits, so that they can follow settings.
	Counts func() Counts
	// OnCrowded is told of an account whose login was refused because of Counts.SessionsPerUser; nil: nobody is.
	OnCrowded func(account store.AccountID, remote netip.Addr)

	Metrics *Metrics     // nil: none
	Logger  *slog.Logger // nil: none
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
		return store.Errorf(store.ErrInvalid, "pop3d: no host name")
	case c.Store == nil || c.Auth == nil:
		return store.Errorf(store.ErrInvalid, "pop3d: Store and Auth are required")
	case c.Limits.Deletions > state.MaxMessages:
		return store.Errorf(store.ErrInvalid, "pop3d: Limits.Deletions cannot exceed %d", state.MaxMessages)
	}
	return nil
}

func (c *Config) fill() {
	c.Logger = cmp.Or(c.Logger, slog.New(slog.DiscardHandler))
	c.Metrics = cmp.Or(c.Metrics, NewMetrics())
	if c.Dead == nil {
		c.Dead = func(context.Context, store.ServerID) bool { return false }
	}
	c.Limits.fill()
}
