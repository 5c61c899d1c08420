package imapd

import (
	"context"
	"io"
	"math"
	"runtime"

	"golang.org/x/sync/semaphore"

	"github.com/quorumail/quorumail/internal/ratelimit"
	"github.com/quorumail/quorumail/protocol/connection"
	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/store"
)

// Server answers IMAP clients. Make it with New. Serve accepts connections until its context ends; EndSessions ends those of an account whose
// credentials changed.
type Server struct {
	*connection.Server
	cfg     Config
	recents recents

	searchers *semaphore.Weighted                   // goroutines that help sessions to search, all together
	listers   *ratelimit.Semaphore[store.AccountID] // see lockHierarchy
}

// New checks the configuration and makes a server.
func New(cfg Config) (*Server, error) {
	if err := cfg.validate(); err != nil {
		return nil, err
	}
	cfg.fill()
	s := &Server{cfg: cfg, recents: recents{first: map[recentKey]uint32{}}, searchers: semaphore.NewWeighted(int64(runtime.GOMAXPROCS(0)))}
	s.listers = ratelimit.NewSemaphore[store.AccountID](1, math.MaxInt)
	l := cfg.Limits
	s.Server = connection.New(connection.Config{
		Name: "imapd", TLS: cfg.TLS, Limits: connection.Limits{Sessions: l.Sessions, Rest: l.Literal, Write: l.Write, Handshake: l.Handshake, Drain: l.Drain},
		PerAddress: func() int { return s.cfg.counts().SessionsPerAddress },
		Session:    func(ctx, draining context.Context, c *connection.Conn) { newSession(s, c).run(ctx, draining) },
		Refuse:     refuse, Open: cfg.Metrics.Sessions, Refused: cfg.Metrics.Refused, Logger: cfg.Logger,
	})
	return s, nil
}

// refuse is what a client hears when there are too many.
func refuse(to io.Writer) {
	w := imap.NewWriter(to)
	w.Status("", imap.StatusBYE, imap.CodeUnavailable, "Too many connections, try again later")
	_ = w.Flush()
}
