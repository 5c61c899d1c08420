package smtpd

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/netip"
	"time"

	"github.com/quorumail/quorumail/internal/spool"
	"github.com/quorumail/quorumail/protocol/sasl"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/delegation"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Mode is what a listener is for.
type Mode int

const (
	// MX takes mail for local recipients from anyone (RFC 5321, port 25).
	MX Mode = iota + 1
	// Submission takes mail from users who log in, after STARTTLS (RFC 6409, port 587).
	Submission
	// Submissions is Submission under TLS from the first byte (RFC 8314, port 465).
	Submissions
	// LMTP takes mail from programs of this site, with one reply for each recipient (RFC 2033). It must not face strangers.
	LMTP
	// JMAP takes mail from users who have logged in elsewhere (RFC 8621 §7). It has no listener: see Server.Submit.
	JMAP
	// Sendmail takes mail from programs on the site's machines. It has no listener: see Request.Local.
	Sendmail
)

// String is the mode's name in logs and metrics.
func (m Mode) String() string {
	switch m {
	case MX:
		return "mx"
	case Submission:
		return "submission"
	case Submissions:
		return "submissions"
	case LMTP:
		return "lmtp"
	case JMAP:
		return "jmap"
	case Sendmail:
		return "sendmail"
	}
	return fmt.Sprintf("mode %d", int(m))
}

func (m Mode) submits() bool { return m == Submission || m == Submissions || m == JMAP }

// Body takes a message's bytes while they arrive.
type Body interface {
	io.Writer
	// Abort drops what was written. It does nothing once the body was handed to AddMessage.
	Abort()
}

// Store takes messages.
type Store interface {
	// NewBody begins a body; store.ErrUnavailable or store.ErrNoSpace when this node cannot take one now.
	NewBody() (Body, error)
	// AddMessage ends the body and places the message. It returns when the command was applied on this node, or with an error of package
	// store, and does not wait on where the quorum is lost meanwhile. The result's Placed has an element for each target, in order.
	AddMessage(ctx context.Context, body Body, msg *storepb.AddMessage) (*storepb.Result, error)
	// Ready is nil, or says why this node takes no mail now (store.ErrUnavailable, store.ErrNoSpace).
	Ready() error
}

// SpoolRoom is what one message may take of a disk while it is judged.
type SpoolRoom interface {
	// Take finds room for n more bytes: store.ErrNoSpace or store.ErrUnavailable where there is none.
	Take(n int64) error
	// Release gives it back.
	Release()
}

// Identity is who logged in.
type Identity struct {
	Account store.AccountID
	Address string // the account's canonical address
}

// Auth answers for users.
type Auth interface {
	// Authenticate checks a password: store.ErrDenied (wrong, unknown or suspended: never which) or store.ErrUnavailable,
	// with store.ErrTooMany where failures have to be waited for.
	Authenticate(ctx context.Context, remote netip.Addr, user, password string) (Identity, error)
	// SCRAMParameters are what the user's SCRAM keys were made with: those of a user that there is not are made up, and always the same.
	SCRAMParameters(ctx context.Context, user string) (salt []byte, iterations int, err error)
	// FinishSCRAM ends a login; proves tells whether the client knows the password of these keys. Errors as Authenticate's.
	FinishSCRAM(ctx context.Context, remote netip.Addr, user string, proves func(sasl.SCRAM) bool) (Identity, error)
	// MaySendAs says whether mail of this account may name the address as its sender: its own addresses and those that lead to it.
	MaySendAs(ctx context.Context, account store.AccountID, address smtp.Address) (bool, error)
}

// Resolver finds the mailboxes behind an address.
type Resolver interface {
	// Resolve lists who gets the address's mail, those elsewhere and those whose account is suspended among them: store.ErrNotFound when the domain is of this site and the address is not,
	// ErrNotLocal when the domain is not of this site, store.ErrTooLarge when the address leads to more than the site's limit.
	Resolve(ctx context.Context, address smtp.Address) ([]state.Recipient, error)
	// Elsewhere is nil when mail may go to an address whose domain is not of this site. store.ErrUnavailable: that is not known now. Any other
	// error's text tells the client why that domain is refused.
	Elsewhere(ctx context.Context, address smtp.Address) error
	// Postmaster lists who gets mail to <postmaster> without a domain (RFC 5321 §4.5.1).
	Postmaster(ctx context.Context) ([]state.Recipient, error)
	// Room is store.ErrOverQuota when the account has no room for a message of that many bytes,
	// and store.ErrBacklogFull when the message could not wait for room either.
	Room(ctx context.Context, account store.AccountID, sizeBytes int64) error
}

// Rate bounds how much one client sends within a time, at all nodes together.
type Rate interface {
	// Room tells whether n more may come from this client now.
	Room(client string, n int) bool
	// Take counts n more. False: that would be too many, and they are not counted.
	Take(client string, n int) bool
}

// ErrNotLocal is Resolver's answer for an address whose domain is not of this site.
var ErrNotLocal = errors.New("not a local domain")

// ErrNoDomains is ErrNotLocal where there is no domain at all. Such a site is not set up yet, or was founded by mistake in place of another, whose mail
// has to wait and not to go back.
var ErrNoDomains = fmt.Errorf("no domains are configured yet: %w", ErrNotLocal)

// Resolver's answers for return addresses, which lead from a bounce to the sender of a message that this site had passed on.
var (
	ErrReturnForged  = store.Errorf(store.ErrNotFound, "invalid SRS return address")
	ErrReturnExpired = store.Errorf(store.ErrNotFound, "expired SRS return address")
)

// Counts bound what clients can use of a listener. A zero field takes its default.
type Counts struct {
	Connections           int   // at once in all; 1,000. Over it: 421.
	ConnectionsPerAddress int   // at once from one IPv4 address or IPv6 /64, loopback and those that logged in excepted; 50. Over it: 421.
	ConnectionsPerUser    int   // at once of one account from such an address; ConnectionsPerAddress. Over it: 454.
	MessageBytes          int64 // a message as the client sends it (RFC 1870); 50 MiB. Over it: 552.
	Recipients            int   // of one message; 1,000, never under 100 (RFC 5321 §4.5.3.1.8). Over it, or over state.MaxTargets mailboxes behind them: 452.
	Commands              int   // of a connection, RCPT excepted, since its last message; 1,000. Over it: 421.
	Errors                int   // 4xx and 5xx replies of a connection since its last message, before 421; 25
	Unrecognised          int   // commands of a connection before 421; 4
	FailedLogins          int   // of a connection before 421; 3
}

// Limits bound what clients can use, and how long they can take. A zero field takes its default.
type Limits struct {
	Counts
	HeaderBytes int           // of a submitted message's header; 1 MiB. Over it: 552.
	Hops        int           // Received fields of a message before it counts as looping; 100 (RFC 5321 §6.3). Over it: 554.
	Command     time.Duration // to wait for a command, to its end (RFC 5321 §4.5.3.2.7); 5 min. Over it: 421.
	Data        time.Duration // to wait for the next bytes of a body (RFC 5321 §4.5.3.2.5); 3 min. Over it: 421.
	Message     time.Duration // for a whole body, and a second more for each 1,000 bytes of it; 1 h. Over it: 421.
	Write       time.Duration // for a reply to leave; 1 min. Over it the connection is closed.
	Handshake   time.Duration // for TLS; 30 s. Over it the connection is closed.
	Session     time.Duration // for a whole connection, looked at between commands; 4 h. Over it: 421.
	Lookup      time.Duration // for a question to Auth or Resolver; 4 s. Over it: 451.
	Check       time.Duration // for Checks to judge a message; 10 s. Over it: it is taken, and judged later.
	Accept      time.Duration // for Store.AddMessage, and a second more for each 100,000 bytes; 60 s. Over it: 451.
	Drain       time.Duration // for open transactions once Serve is cancelled; 10 s. Over it: 421, and over it once more the connection is closed.
}

// Config says how a listener behaves.
type Config struct {
	Mode     Mode
	Hostname string // in the greeting and in Received; required
	Node     string // this node's name, in Received; "" leaves it out

	// TLS enables STARTTLS, and is what Submissions speaks from the first byte unless the listener does so already. Nil: no TLS.
	TLS *tls.Config
	// AllowPlainAuth takes passwords from loopback clients without TLS.
	AllowPlainAuth bool
	// WithholdSCRAM is whether SCRAM is left out of the offer; nil: it is not. A client that asks for it can use it all the same.
	WithholdSCRAM func() bool

	Store    Store
	Resolver Resolver
	Auth     Auth // required for Submission and Submissions, unused otherwise

	// Delegation returns a user's permission to send from another account's address. Auth.MaySendAs
	// must allow what it grants as delegation.As. Nil: nobody sends on behalf of another account.
	Delegation func(user store.AccountID, address smtp.Address) (delegation.Grant, error)

	// Restrict returns those behind a recipient whom a sender may reach, or an error such as that of
	// Forbid. Nil: a sender may reach all.
	Restrict func(Sender, []state.Recipient) ([]state.Recipient, error)

	// NewSummarizer makes what computes a message's summary from its bytes.
	NewSummarizer func() Summarizer

	// URLs enables BURL for Submission and Submissions. Nil: it is not offered.
	URLs URLResolver

	// Probes enables the probes of failover drills on MX; nil: they are ordinary mail.
	Probes Probes

	// Traps enables spam traps on MX; nil: there are none.
	Traps Traps

	// OnRejection is called for each reply that rejects or defers mail. It must not block. It may be nil.
	OnRejection func(Rejection)

	// Rewrite returns what changes a user's message before the Checks see it, or nil. It may be nil.
	Rewrite func(Outgoing) (Rewriter, error)

	// Checks judge each message; nil: none are made.
	Checks Checks
	// Lists refuse mail that a mailing list would not distribute; nil: the queue refuses it later.
	Lists Lists
	// Rules are the recipients' own; nil: they run from the queue.
	Rules Rules
	// Junk finds an account's folder for unwanted mail; 0: it has none, and gets that in INBOX. Nil: nobody has one.
	Junk func(store.AccountID) store.MailboxID
	// SpoolDir is where large messages lie while they are judged; "": the system's folder for temporary files.
	SpoolDir string
	// SpoolRoom is asked for the room that each of them takes there; nil: there is no bound.
	SpoolRoom func() SpoolRoom
	// SpoolMemory lets messages of more than 256 KiB stay in memory instead; nil: none do.
	SpoolMemory *spool.Budget

	Limits Limits
	// Counts, when set, is asked with each connection, EHLO and MAIL in the place of those in Limits, so that they can follow settings. A zero field
	// takes its value from Limits, ConnectionsPerUser that of ConnectionsPerAddress.
	Counts func() Counts
	// TrustedNetworks are clients of MX that may send to any domain without a login, and whose messages are repaired rather than refused:
	// printers, monitoring. Asked for with each connection; nil: none.
	TrustedNetworks func() []netip.Prefix
	// QuotaGrace is how long mail for a full mailbox waits for room; nil, or 0: it is refused (452).
	QuotaGrace func() time.Duration
	// OfferChannelBinding is whether SCRAM-SHA-256-PLUS is offered; nil: it is not. A client that asks for it by itself can use it all the same.
	OfferChannelBinding func() bool
	// OnCrowded is told of an account whose login was refused because of Counts.ConnectionsPerUser; nil: nobody is.
	OnCrowded func(account store.AccountID, remote netip.Addr)
	// VerifyForUsers is whether VRFY tells users who logged in what it knows; nil: it does not.
	VerifyForUsers func() bool
	// GreetDelay is how long a stranger waits for the greeting of MX; one that does not wait is not served. Loopback and trusted networks do not
	// wait. Nil, or 0: nobody does.
	GreetDelay func() time.Duration
	// AccountRate counts the recipients of an account's messages, AddressRate the messages of strangers by their address. Over it: 450. Nil: no
	// limit.
	AccountRate, AddressRate Rate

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
	now.fill(c.Limits.Counts)
	return now
}

// Summarizer computes from a message's bytes what readers need often.
type Summarizer interface {
	io.Writer
	// Finish ends the message and returns the summary in its stored form.
	Finish() ([]byte, error)
}

func (c *Config) validate() error {
	switch {
	case c.Mode < MX || c.Mode > Sendmail:
		return store.Errorf(store.ErrInvalid, "smtpd: unknown mode %d", c.Mode)
	case c.Hostname == "":
		return store.Errorf(store.ErrInvalid, "smtpd: no host name")
	case c.Store == nil || c.Resolver == nil || c.NewSummarizer == nil:
		return store.Errorf(store.ErrInvalid, "smtpd: Store, Resolver and NewSummarizer are required")
	case c.Mode.submits() && c.Auth == nil:
		return store.Errorf(store.ErrInvalid, "smtpd: %v needs Auth", c.Mode)
	case c.Mode == Submission && c.TLS == nil && !c.AllowPlainAuth:
		return store.Errorf(store.ErrInvalid, "smtpd: submission requires TLS for authentication")
	}
	return nil
}

func (c *Config) fill() {
	c.Logger = cmp.Or(c.Logger, slog.New(slog.DiscardHandler))
	if c.Now == nil {
		c.Now = time.Now
	}
	c.Metrics = cmp.Or(c.Metrics, NewMetrics())
	c.Limits.fill()
}

func (l *Limits) fill() {
	l.Counts.fill(defaultCounts)
	l.HeaderBytes = cmp.Or(l.HeaderBytes, 1<<20)
	l.Hops = cmp.Or(l.Hops, 100)
	l.Command = cmp.Or(l.Command, 5*time.Minute)
	l.Data = cmp.Or(l.Data, 3*time.Minute)
	l.Message = cmp.Or(l.Message, time.Hour)
	l.Write = cmp.Or(l.Write, time.Minute)
	l.Handshake = cmp.Or(l.Handshake, 30*time.Second)
	l.Session = cmp.Or(l.Session, 4*time.Hour)
	l.Lookup = cmp.Or(l.Lookup, 4*time.Second)
	l.Check = cmp.Or(l.Check, 10*time.Second)
	l.Accept = cmp.Or(l.Accept, time.Minute)
	l.Drain = cmp.Or(l.Drain, 10*time.Second)
}

var defaultCounts = Counts{Connections: 1000, ConnectionsPerAddress: 50, MessageBytes: 50 << 20, Recipients: 1000, Commands: 1000, Errors: 25,
	Unrecognised: 4, FailedLogins: 3}

func (c *Counts) fill(from Counts) {
	c.Connections = cmp.Or(c.Connections, from.Connections)
	c.ConnectionsPerAddress = cmp.Or(c.ConnectionsPerAddress, from.ConnectionsPerAddress)
	c.ConnectionsPerUser = cmp.Or(c.ConnectionsPerUser, c.ConnectionsPerAddress)
	c.MessageBytes = cmp.Or(c.MessageBytes, from.MessageBytes)
	c.Recipients = cmp.Or(c.Recipients, from.Recipients)
	c.Recipients = max(c.Recipients, 100) // RFC 5321 §4.5.3.1.8
	c.Commands = cmp.Or(c.Commands, from.Commands)
	c.Errors = cmp.Or(c.Errors, from.Errors)
	c.Unrecognised = cmp.Or(c.Unrecognised, from.Unrecognised)
	c.FailedLogins = cmp.Or(c.FailedLogins, from.FailedLogins)
}
