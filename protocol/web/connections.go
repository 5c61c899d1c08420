package web

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"net/netip"
	"sync"
	"sync/atomic"

	"github.com/quorumail/quorumail/internal/ratelimit"
	"github.com/quorumail/quorumail/protocol/sasl"
	"github.com/quorumail/quorumail/store"
)

// limit closes the connections that exceed a limit, before they cost a TLS handshake.
func (s *Server) limit(l net.Listener) net.Listener {
	places := sasl.NewPlaces[store.AccountID]()
	return &ratelimit.Listener{Listener: l, Max: s.cfg.MaxConnections,
		Enter: func(client netip.Addr) (ratelimit.Slot, string) {
			if place := places.Enter(client, s.cfg.PerAddress()); place != nil {
				return place, ""
			}
			return nil, "address"
		},
		Reject: func(_ net.Conn, reason string) { s.cfg.Metrics.Refused.WithLabelValues(reason).Inc() },
		Count:  func(delta int) { s.cfg.Metrics.Connections.Add(float64(delta)) },
	}
}

type placeKey struct{}

func withPlace(ctx context.Context, c net.Conn) context.Context {
	return context.WithValue(ctx, placeKey{}, c.(*tls.Conn).NetConn().(*ratelimit.Conn).Slot)
}

// claimPlace counts a request's connection as an account's, so that an office behind one router does not use up the places of its address.
func (s *Server) claimPlace(r *http.Request, account store.AccountID) {
	placeOf(r).LogIn(account, s.cfg.PerAddress())
}

// placeOf returns the place of a request's connection.
func placeOf(r *http.Request) *sasl.Place[store.AccountID] {
	return r.Context().Value(placeKey{}).(*sasl.Place[store.AccountID])
}

// addressOf is the zero address for what is not "address:port".
func addressOf(remote string) netip.Addr {
	ap, _ := netip.ParseAddrPort(remote)
	return ap.Addr().Unmap()
}

// inFlight lets a server wait for its handlers, which http.Server does not do for WebSockets, nor after Close. The store is closed after them.
type inFlight struct {
	next    http.Handler
	running sync.RWMutex // each handler reads; wait writes, and never lets go
	count   atomic.Int64
}

// ServeHTTP implements http.Handler.
func (f *inFlight) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !f.running.TryRLock() {
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	}
	defer f.running.RUnlock()
	f.count.Add(1)
	defer f.count.Add(-1)
	f.next.ServeHTTP(w, r)
}

func (f *inFlight) wait() { f.running.Lock() }
