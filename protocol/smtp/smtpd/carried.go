package smtpd

import (
	"context"
	"fmt"
	"time"
)

// handshakeAtFrontEnd is handshake for a client of a front end, which may have made it before the session came here.
func (w *wire) handshakeAtFrontEnd() error {
	if w.carried.TLS() == nil {
		ctx, cancel := context.WithTimeout(w.base, w.srv.cfg.Limits.Handshake)
		defer cancel()
		if err := w.conn.SetDeadline(time.Time{}); err != nil {
			return err
		}
		if err := w.carried.StartTLS(ctx); err != nil {
			return fmt.Errorf("TLS handshake: %w", err)
		}
	}
	w.tls = w.carried.TLS().State()
	return nil
}

// between tells a front end that the client is answered, and that a command comes next. An error shows at the next read.
func (w *wire) between() {
	if w.carried == nil || w.bdat != nil || w.replay != nil || w.br.Buffered() > 0 || w.awaitsResponse() {
		return
	}
	w.carried.Between()
	if w.conn.SetWriteDeadline(time.Now().Add(w.srv.cfg.Limits.Write)) == nil {
		_ = w.carried.Rest(nil, w.flush)
	}
}
