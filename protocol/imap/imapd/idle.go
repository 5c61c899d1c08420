package imapd

import (
	"context"
	"strings"
	"time"

	"github.com/quorumail/quorumail/protocol/imap"
)

// idle: RFC 9051 §6.3.13. Changes are told when they happen on this node.
func (s *session) idle(ctx context.Context, cmd *imap.Command) (answer, error) {
	// The watches begin before the first look, so that nothing falls between them.
	w := s.watchNews()
	defer w.stop()
	if s.idleTag == "" { // else the client began it at another node
		s.w.Continue("idling")
	}
	s.idleTag = cmd.Tag
	defer func() { s.idleTag, s.ahead = "", false }()
	if s.ahead = !s.r.Between(); !s.ahead {
		s.conn.Carried().Between()
		s.conn.MarkIdle()
	}
	if err := s.tellNow(ctx); err != nil {
		return answer{}, err
	}
	// The reader has the connection's read side until it ends; it must not flush what this goroutine writes.
	s.conn.BeforeRead = nil
	defer func() { s.conn.BeforeRead = s.w.Flush }()
	s.conn.Await(time.Now().Add(s.counts.Idle))
	line := make(chan idleLine, 1)
	go func() {
		text, err := s.r.ReadLine()
		line <- idleLine{text, err}
	}()
	got, err := s.idleUntil(ctx, w, line)
	if err != nil {
		// The reader still waits for the client: without its end the session could not go on, and it does not.
		s.conn.Interrupt()
		<-line
		return answer{}, err
	}
	switch {
	case got.err != nil:
		return answer{}, readFailed(got.err)
	case !strings.EqualFold(strings.TrimSpace(got.text), "DONE"):
		return answer{}, bad("DONE expected")
	}
	return answer{text: "IDLE completed"}, nil
}

// idleLine is what the client said.
type idleLine struct {
	text string
	err  error
}

// idleUntil tells changes until the client says something. An error ends the session.
func (s *session) idleUntil(ctx context.Context, w *newsWatch, line <-chan idleLine) (idleLine, error) {
	tick := time.NewTicker(s.cfg.Limits.IdleNews)
	defer tick.Stop()
	for {
		early := false
		select {
		case got := <-line:
			return got, nil
		case <-w.selected:
		case <-w.others:
			s.notify.stale, early = true, w.early()
		case <-w.notes:
			s.notify.staleNotes, early = true, w.early()
		case <-w.pause:
			w.pause, w.last = nil, time.Now()
		case <-tick.C:
			if err := s.stillHere(ctx); err != nil {
				return idleLine{}, err
			}
			continue
		case <-s.draining.Done():
			code, text := s.farewell()
			return idleLine{}, &byeError{code, text}
		case <-ctx.Done():
			return idleLine{}, readFailed(ctx.Err())
		}
		if early {
			continue
		}
		if err := s.tellNow(ctx); err != nil {
			return idleLine{}, err
		}
	}
}

// tellNow tells what changed and sends it. Whatever fails here ends the session: within IDLE there is no tagged answer to say so.
func (s *session) tellNow(ctx context.Context) error {
	if s.notify != nil { // RFC 5465 §4: "the server MUST send exactly the same events as instructed by the client using the NOTIFY command"
		return s.tellNews(ctx, true)
	}
	if s.sel != nil {
		if err := s.tell(true, nil); err != nil {
			return s.newsFailed(err)
		}
		s.updateContexts(ctx)
	}
	return readFailed(s.rest())
}
