package managesieved

import (
	"cmp"
	"context"
	"crypto/tls"
	"io"
	"log/slog"
	"net/netip"
	"time"

	"github.com/quorumail/quorumail/protocol/connection"
	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/protocol/sasl"
	"github.com/quorumail/quorumail/protocol/sieve/scripts"
	"github.com/quorumail/quorumail/store"
)

// Server answers ManageSieve clients. Make it with New. EndSessions ends those of an account whose credentials changed.
type Server struct {
	*connection.Server
	cfg Config
}

// Config says how a Server behaves.
type Config struct {
	Scripts *scripts.Keeper // required
	Auth    Auth            // required

	// TLS enables STARTTLS. Nil: none.
	TLS *tls.Config
	// AllowPlainAuth takes passwords from loopback clients without TLS.
	AllowPlainAuth bool
	// WithholdSCRAM is whether SCRAM is left out of the offer; nil: it is not. A client that asks for it can use it all the same.
	WithholdSCRAM func() bool

	// MaxSessions is how many connections there may be in all; 4,000.
	MaxSessions int
	// PerAddress is how many may come from one address without a login, PerUser how many of one account from one address. They are asked each time, so
	// that they can follow settings. Nil: 100.
	PerAddress, PerUser func() int
	// OnCrowded is told of an account whose login was refused because of PerUser; nil: nobody is.
	OnCrowded func(account store.AccountID, remote netip.Addr)

	// Memory is the budget that scripts draw on while they are received and compiled; nil: no bound.
	Memory *membudget.Budget

	Metrics *Metrics     // nil: none
	Logger  *slog.Logger // nil: none
}

// Auth checks logins. Its errors are store.ErrDenied (wrong, unknown or suspended: never which), store.ErrTooMany where failures have to be waited for,
// and store.ErrUnavailable.
type Auth interface {
	Authenticate(ctx context.Context, remote netip.Addr, user, password string) (Identity, error)
	// SCRAMParameters and FinishSCRAM are the two halves of a sasl.SCRAMExchange.
	SCRAMParameters(ctx context.Context, user string) (salt []byte, iterations int, err error)
	FinishSCRAM(ctx context.Context, remote netip.Addr, user string, proves func(sasl.SCRAM) bool) (Identity, error)
}

// Identity is who logged in.
type Identity struct {
	Account store.AccountID
	Address string // the account's canonical address
}

// Over one of these limits a session ends.
const (
	loginWithin     = time.Minute
	maxIdle         = 31 * time.Minute // RFC 5804 §1.2: at least 30
	maxFailedLogins = 3
	maxMisuses      = 25 // in a row
)

// answerWithin bounds the wait for the cluster. Over it: NO (TRYLATER).
const answerWithin = 8 * time.Second

// New checks the configuration and makes a server.
func New(cfg Config) (*Server, error) {
	if cfg.Scripts == nil || cfg.Auth == nil {
		return nil, store.Errorf(store.ErrInvalid, "managesieved: Scripts and Auth are required")
	}
	cfg.Logger, cfg.Metrics = cmp.Or(cfg.Logger, slog.New(slog.DiscardHandler)), cmp.Or(cfg.Metrics, NewMetrics())
	for _, limit := range []*func() int{&cfg.PerAddress, &cfg.PerUser} {
		if *limit == nil {
			*limit = func() int { return 100 }
		}
	}
	s := &Server{cfg: cfg}
	s.Server = connection.New(connection.Config{
		Name: "managesieved", TLS: cfg.TLS, PerAddress: cfg.PerAddress, Session: s.runSession,
		Limits: connection.Limits{Sessions: cmp.Or(cfg.MaxSessions, 4000), Rest: time.Minute, Write: time.Minute, Handshake: 30 * time.Second, Drain: 10 * time.Second},
		Refuse: func(w io.Writer) {
			_, _ = io.WriteString(w, bye(tryLater, "Too many connections, try again later").wire()+"\r\n")
		},
		Open: cfg.Metrics.Sessions, Refused: cfg.Metrics.Refused, Logger: cfg.Logger,
	})
	return s, nil
}
