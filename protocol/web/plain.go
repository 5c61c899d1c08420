package web

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/http"
)

// ServePlain answers all requests by Config.Page, without TLS and without any login, until ctx ends. Of the rest of Config it needs only the limits,
// Metrics and Logger.
func (s *Server) ServePlain(ctx context.Context, l net.Listener) error {
	requests := &inFlight{next: s.guard("plain", s.cfg.Page.ServeHTTP)}
	server := &http.Server{Handler: s.activity.Handler(requests), ConnState: s.activity.ConnState,
		ReadTimeout: headerTime, WriteTimeout: headerTime, MaxHeaderBytes: 32 << 10,
		ErrorLog: slog.NewLogLogger(s.cfg.Logger.Handler(), slog.LevelDebug)}
	defer requests.wait()
	defer context.AfterFunc(ctx, func() { _ = server.Close() })()
	if err := server.Serve(s.limit(l)); ctx.Err() == nil {
		return fmt.Errorf("accept on %v: %w", l.Addr(), err)
	}
	return nil
}
