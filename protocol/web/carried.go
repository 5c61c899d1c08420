package web

import (
	"context"
	"net"
	"net/http"

	"github.com/quorumail/quorumail/internal/ratelimit"
	"github.com/quorumail/quorumail/protocol/carry"
)

type carriedKey struct{}

// ServeCarried is Serve for the connections of front ends, which have spoken TLS with the clients.
func (s *Server) ServeCarried(ctx context.Context, l net.Listener) error {
	return s.serve(ctx, l, func(server *http.Server, l net.Listener) error {
		next := server.Handler
		server.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			t := r.Context().Value(carriedKey{}).(*carry.Conn).TLS()
			if t == nil {
				http.Error(w, "HTTPS is required.", http.StatusForbidden)
				return
			}
			secured := *r
			secured.TLS = t.State()
			next.ServeHTTP(w, &secured)
		})
		server.ConnContext = func(ctx context.Context, c net.Conn) context.Context {
			counted := c.(*ratelimit.Conn)
			return context.WithValue(context.WithValue(ctx, placeKey{}, counted.Slot), carriedKey{}, carry.Of(counted.Conn))
		}
		return server.Serve(l)
	})
}
