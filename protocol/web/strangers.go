package web

import (
	"context"
	"net/http"
	"sync"
	"sync/atomic"

	"github.com/quorumail/quorumail/protocol/sasl"
	"github.com/quorumail/quorumail/store"
)

// requestsPerConnection times the limits of connections are those of requests without a login.
const requestsPerConnection = 2

type strangerKey struct{}

// limitStrangers bounds the requests under way that have shown no login. With HTTP/2 each connection can hold a hundred, with their headers and bodies.
func (s *Server) limitStrangers(next http.Handler) http.HandlerFunc {
	places := sasl.NewPlaces[store.AccountID]()
	var open atomic.Int64
	return func(w http.ResponseWriter, r *http.Request) {
		if r.ProtoMajor < 2 {
			next.ServeHTTP(w, r)
			return
		}
		limit := requestsPerConnection * s.cfg.PerAddress()
		place := places.Enter(addressOf(r.RemoteAddr), limit)
		if place == nil {
			s.refuseRequest("address")
		}
		// After a failover, all browsers of an office reload at once from one address.
		if account, ok := placeOf(r).Account(); ok {
			place.LogIn(account, limit)
		}
		leave := sync.OnceFunc(func() { place.Leave(); open.Add(-1) })
		defer leave()
		if open.Add(1) > requestsPerConnection*int64(s.cfg.MaxConnections) {
			s.refuseRequest("connections")
		}
		next.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), strangerKey{}, leave)))
		_ = http.NewResponseController(w).Flush() // so that a client which takes no answer is still counted
	}
}

// refuseRequest resets the stream: an answer would have to be kept until the client takes it.
func (s *Server) refuseRequest(reason string) {
	s.cfg.Metrics.Refused.WithLabelValues(reason).Inc()
	panic(http.ErrAbortHandler)
}

// leaveStrangers is for a request that has shown a login, and so falls under its account's limits.
func leaveStrangers(r *http.Request) {
	if leave, ok := r.Context().Value(strangerKey{}).(func()); ok {
		leave()
	}
}
