package dnsd

import (
	"cmp"
	"context"
	"io"
	"log/slog"
	"net/netip"
	"time"

	"github.com/miekg/dns"

	"github.com/quorumail/quorumail/ops/nameserver/zone"
	"github.com/quorumail/quorumail/protocol/connection"
)

// Config says what a Server answers. Zones is required.
type Config struct {
	Zones func() zone.Set // as they are now; it is asked for each question, and must not block

	// MayRecurse tells the clients for whom Recurse is asked. It must not block. Nil: nobody.
	MayRecurse func(client netip.Addr) bool
	// Recurse answers a query that desires recursion, where the zones have no answer or one that leads out of them. The server takes the code, the
	// sections and the AD bit of what it returns, and sees to EDNS and truncation itself. Nil, as the field or as the result, leaves the zones'
	// answer, which is REFUSED for a name outside of them. RatePerNetwork does not apply.
	Recurse func(ctx context.Context, client netip.Addr, query *dns.Msg) *dns.Msg

	RatePerNetwork int          // answers a second over UDP to one /24 or /56 that is not loopback; 0: no limit
	MaxConnections int          // of TCP and TLS together; default 1000
	Metrics        *Metrics     // default: counters that nobody reads
	Logger         *slog.Logger // default: none
}

const (
	connectionsPerAddress = 64
	idleTime              = 10 * time.Second // for a whole query to arrive (RFC 7766 §6.2.3)
	writeTime             = 10 * time.Second
	recurseTime           = 10 * time.Second
)

// Server answers at any number of sockets.
type Server struct {
	cfg         Config
	connections *connection.Server
}

// New makes a server.
func New(cfg Config) *Server {
	cfg.Logger = cmp.Or(cfg.Logger, slog.New(slog.DiscardHandler))
	cfg.Metrics = cmp.Or(cfg.Metrics, NewMetrics())
	s := &Server{cfg: cfg}
	s.connections = connection.New(connection.Config{Name: "dnsd", Session: s.session, Refuse: func(io.Writer) {},
		Limits:     connection.Limits{Sessions: cmp.Or(cfg.MaxConnections, 1000), Rest: idleTime, Write: writeTime, Handshake: idleTime, Drain: time.Second},
		PerAddress: func() int { return connectionsPerAddress }, Open: cfg.Metrics.connections, Refused: cfg.Metrics.refused, Logger: cfg.Logger})
	return s
}
