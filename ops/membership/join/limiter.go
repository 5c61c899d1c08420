package join

import (
	"errors"
	"net"
	"net/netip"
	"time"

	"golang.org/x/time/rate"

	"github.com/quorumail/quorumail/internal/ratelimit"
)

// The limits for one network. A person who mistypes stays far below them.
const (
	joinBurst       = 10
	joinEvery       = 10 * time.Second
	maxJoinNetworks = 4096
)

// errTooManyTries does not say that the token is invalid: it may be too new for this node to know.
var errTooManyTries = errors.New("too many attempts to join from your network with an unknown token: try again in a minute")

// Limiter limits how often a network may ask to join with a token that this node does not know.
// Each such request makes the node call the leader and write a log line.
type Limiter struct {
	tries *ratelimit.Limiter[netip.Prefix]
}

// NewLimiter returns a Limiter that has counted nothing.
func NewLimiter() *Limiter {
	return &Limiter{ratelimit.New[netip.Prefix](ratelimit.Config{Rate: rate.Every(joinEvery), Burst: joinBurst, MaxKeys: maxJoinNetworks})}
}

// Allow counts an attempt and reports whether it is within the limit.
func (l *Limiter) Allow(from net.Addr) bool { return l.allow(from, time.Now()) }

func (l *Limiter) allow(from net.Addr, now time.Time) bool {
	return l.tries.Allow(ratelimit.Network(ratelimit.AddrPort(from).Addr()), now)
}
