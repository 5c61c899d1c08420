package gateway

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"log/slog"
	"net"
	"sync"
	"time"

	"github.com/quorumail/quorumail/cluster/transport"
	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/seal"
	"github.com/quorumail/quorumail/store"
)

const (
	// Connections of keys that are not known are few and short: all that they can do is to join.
	maxStrangers = 16
	strangerTime = 30 * time.Second
	// maxLinks is how many connections for calls one front end may have; it needs one for each address under which it knows this node.
	maxLinks = 8
	// linkTime ends a connection on which nothing is asked.
	linkTime  = time.Minute
	lookEvery = 500 * time.Millisecond
)

// Config is what a Gateway needs. All of it is required.
type Config struct {
	ID      string // of this node
	Store   seal.Store
	Lookup  config.Lookup
	Fitness func() Fitness
	Stores  func() []Store
	// NameFree refuses the name of a store node.
	NameFree func(name string) error
	// MayTry bounds how often a network may show an invite that is not known.
	MayTry func(from net.Addr) bool
	// Authority is the CA that signs, and all that are trusted, in PEM.
	Authority func() (*transport.CA, []byte, error)
	// Names are those for which a front end of this host name gets a certificate.
	Names func(hostname string) []string
	// Shared is the certificate that all nodes show; nil: there is none.
	Shared func() *tls.Certificate
	// Challenge is the certificate that answers TLS-ALPN-01 for a name now.
	Challenge func(ctx context.Context, name string) (*tls.Certificate, error)
	// OnRejection is called for each SMTP client that a front end reports as rejected. It may be nil.
	OnRejection func(frontEnd string, r Rejection)
	// StateKey signs the states of sessions. It is the same at all nodes.
	StateKey func() ([]byte, error)
	Now      func() time.Time
	Logger   *slog.Logger
}

// Gateway serves front ends.
type Gateway struct {
	cfg       Config
	began     time.Time
	strangers chan struct{} // a place for each

	loading sync.Mutex // held while the memos are read and taken over, so that an older reading never wins

	mu     sync.Mutex
	fronts map[string]*front // by their keys; guarded by mu
	feeds  map[string]*feed  // by the names of listeners; guarded by mu
}

// front is a front end as this node knows it. All of it is guarded by Gateway.mu.
type front struct {
	registration
	revision uint64
	hello    Hello
	heard    time.Time             // zero: never
	served   time.Time             // when it last said that it is ready
	opening  int                   // connections that have not said yet whose session they carry
	written  time.Time             // when this node last tried to write the record
	links    int                   // connections for calls
	conns    map[net.Conn]struct{} // those, and the sessions'
}

// New makes a gateway.
func New(cfg Config) *Gateway {
	cfg.Logger = cfg.Logger.With("pkg", "gateway")
	return &Gateway{cfg: cfg, began: time.Now(), strangers: make(chan struct{}, maxStrangers), fronts: map[string]*front{}, feeds: map[string]*feed{}}
}

// Run serves front ends at the port and follows their records until ctx ends.
func (g *Gateway) Run(ctx context.Context, port *transport.Port) error {
	port.Handle(transport.ProtoFront, func(c transport.Conn) { g.serveCalls(ctx, c) })
	port.Handle(transport.ProtoCarry, func(c transport.Conn) { g.serveSession(ctx, c) })
	for {
		if err := g.load(); err != nil {
			g.cfg.Logger.Warn("failed to read the list of front ends", "err", err)
		}
		g.refresh(ctx)
		if !task.Tick(ctx, lookEvery) {
			return nil
		}
	}
}

// enter notes the connection of a front end, which is cut when that is removed. Leave is nil for a key that is not known.
func (g *Gateway) enter(c transport.Conn, links int) (leave func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	f := g.fronts[c.From]
	if f == nil || links > 0 && f.links >= maxLinks {
		return nil
	}
	f.conns[c.Conn], f.links = struct{}{}, f.links+links
	return func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		delete(f.conns, c.Conn)
		f.links -= links
	}
}

func (g *Gateway) serveCalls(ctx context.Context, c transport.Conn) {
	defer c.Close()
	leave := g.enter(c, 1)
	if leave == nil && g.load() == nil { // it may have joined this moment
		leave = g.enter(c, 1)
	}
	known := leave != nil
	if !known {
		select {
		case g.strangers <- struct{}{}:
			leave = func() { <-g.strangers }
		default:
			return
		}
	}
	defer leave()
	if c.SetDeadline(time.Now().Add(strangerTime)) != nil {
		return
	}
	// Without a sender the calls have the narrow limits of those who join.
	transport.ServeCalls(ctx, transport.Conn{Conn: c.Conn}, func(ctx context.Context, _, method string, req []byte) ([]byte, error) {
		if known {
			_ = c.SetDeadline(time.Now().Add(linkTime)) // a connection that is gone shows when the answer is written
		}
		answer, err := g.answer(ctx, c, known, method, req)
		if err != nil {
			return nil, err
		}
		return json.Marshal(answer)
	})
}

func (g *Gateway) answer(ctx context.Context, c transport.Conn, known bool, method string, req []byte) (any, error) {
	r, found := g.recordOf(c.From)
	switch {
	case method == MethodJoin:
		return g.join(ctx, c, req)
	case !known || !found:
		return News{Unknown: true}, nil
	case method == MethodHello:
		return g.hello(c.From, req)
	case method == MethodCertificate:
		return g.certificates(r, req)
	case method == MethodChallenge:
		cert, err := g.cfg.Challenge(ctx, string(req))
		if err != nil {
			return nil, err
		}
		return pairOf(cert)
	}
	return nil, store.Errorf(store.ErrInvalid, "unknown front end method %.40q", method)
}
