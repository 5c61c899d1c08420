package frontend

import (
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/quorumail/quorumail/internal/ratelimit"
	"github.com/quorumail/quorumail/ops/frontend/gateway"
)

// maxCounted bounds the addresses whose connections of this minute are counted. Further ones are bounded only by what they have open.
const maxCounted = 100_000

// Why a client is turned away, in metrics.
const (
	refusedNetwork  = "network"
	refusedAddress  = "address"
	refusedRate     = "rate"
	refusedEarly    = "early talker"
	refusedRubbish  = "rubbish"
	refusedLongLine = "long line"
	refusedNoStore  = "no store node"
)

// throttle counts the connections of each address (IPv6: of each /64), at all listeners together.
type throttle struct {
	mu     sync.Mutex
	open   map[netip.Prefix]int // no zeros; guarded by mu
	made   map[netip.Prefix]int // since the minute began; guarded by mu
	minute time.Time            // guarded by mu
}

// enter takes a place, or says why there is none. This machine itself has no limits.
func (t *throttle) enter(a netip.Addr, p *gateway.Policy, now time.Time) (leave func(), refused string) {
	if slices.ContainsFunc(p.Refuse, func(network netip.Prefix) bool { return network.Contains(a) }) {
		return nil, refusedNetwork
	}
	if a.IsLoopback() {
		return func() {}, ""
	}
	client := ratelimit.Network(a)
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.open == nil {
		t.open = map[netip.Prefix]int{}
	}
	switch {
	case t.open[client] >= p.PerAddress:
		return nil, refusedAddress
	case !t.count(client, p, now):
		return nil, refusedRate
	}
	t.open[client]++
	return func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		if t.open[client]--; t.open[client] == 0 {
			delete(t.open, client)
		}
	}, ""
}

// another counts a further connection to the inside, for a client that has its place; false: it has made too many within this minute.
func (t *throttle) another(a netip.Addr, p *gateway.Policy, now time.Time) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return a.IsLoopback() || t.count(ratelimit.Network(a), p, now)
}

// count needs mu.
func (t *throttle) count(client netip.Prefix, p *gateway.Policy, now time.Time) bool {
	if now.Sub(t.minute) >= time.Minute {
		t.made, t.minute = map[netip.Prefix]int{}, now
	}
	if p.PerMinute > 0 && t.made[client] >= p.PerMinute {
		return false
	}
	if len(t.made) < maxCounted || t.made[client] > 0 {
		t.made[client]++
	}
	return true
}

// limit wraps a listener so that it admits only the clients that are within the limits.
func (f *FrontEnd) limit(name string, l net.Listener) *ratelimit.Listener {
	return &ratelimit.Listener{Listener: l, Max: f.cfg.MaxConnections,
		Enter: func(client netip.Addr) (ratelimit.Slot, string) {
			leave, reason := f.throttle.enter(client, f.policy.Load(), time.Now())
			return ratelimit.SlotFunc(leave), reason
		},
		Reject: func(c net.Conn, reason string) { f.refused(name, c, reason) },
		Count: func(delta int) {
			f.sessions.Add(int64(delta))
			f.Metrics.connections.WithLabelValues(name).Add(float64(delta))
		}}
}

func (f *FrontEnd) refused(listener string, c net.Conn, reason string) {
	f.Metrics.refused.WithLabelValues(listener, reason).Inc()
	f.log.Info("rejected a connection", "listener", listener, "remote", addressOf(c).Addr(), "reason", reason)
}

func addressOf(c net.Conn) netip.AddrPort { return ratelimit.AddrPort(c.RemoteAddr()) }
