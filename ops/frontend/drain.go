package frontend

import (
	"context"
	"sync"

	"github.com/quorumail/quorumail/internal/drain"
)

// Drain lets running operations finish and ends sessions as they become idle. Call it after the
// ports are closed, and before the context of Serve ends.
func (f *FrontEnd) Drain(ctx context.Context, l drain.Limits) {
	var web sync.WaitGroup
	web.Go(func() { f.requests.Drain(ctx, l) })
	f.activity.Drain(ctx, l)
	web.Wait()
}

// serveTracked is serve for a session that Drain can end.
func (s *session) serveTracked(ctx, draining context.Context, tlsFirst bool) {
	draining, end := context.WithCancel(draining)
	defer end()
	s.activity = s.f.activity.Add(end, end)
	defer s.activity.Remove()
	s.serve(ctx, draining, tlsFirst)
}

// noteCommand follows the operations that span several commands: an SMTP transaction, and POP3
// deletions, which only QUIT commits. From DATA or BDAT on, the store node reports no rest until the
// message is answered. It needs mu.
func (s *session) noteCommand(line []byte) {
	if s.d != smtpDialect && s.d != pop3Dialect {
		return
	}
	switch _, verb := s.d.command(line); verb {
	case "MAIL", "DELE":
		s.inTransaction = true
	case "DATA", "BDAT", "BURL", "RSET", "EHLO", "HELO":
		s.inTransaction = false
	}
}
