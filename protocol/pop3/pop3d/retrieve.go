package pop3d

import (
	"context"
	"fmt"
	"io"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/pop3"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// retr: RFC 1939 §5, RETR.
func (s *session) retr(ctx context.Context, cmd pop3.Command) error {
	_, m, err := s.find(cmd)
	if err != nil {
		return err
	}
	return s.send(ctx, m, func() { s.ok(i18n.New("pop3.size", "%d octets", m.size)) }, func(r io.Reader) io.Reader { return r })
}

// top: RFC 1939 §7, TOP.
func (s *session) top(ctx context.Context, cmd pop3.Command) error {
	numbers, err := cmd.Numbers(2, 2)
	if err != nil {
		return misuse(i18n.New("pop3.top-syntax", "Message number and line count expected"))
	}
	m, err := s.message(numbers[0])
	if err != nil {
		return err
	}
	return s.send(ctx, m, func() { s.w.OK("") }, func(r io.Reader) io.Reader { return pop3.Top(r, numbers[1]) })
}

// send sends what part reads of a message. Once the reply has begun there is no way to take it back: then the end of the connection says that it failed,
// and no client takes half a message for a whole one.
func (s *session) send(ctx context.Context, m *message, begin func(), part func(io.Reader) io.Reader) error {
	body, err := s.open(ctx, m.email)
	if err != nil {
		return err
	}
	defer body.Close()
	begin()
	out := s.w.Message()
	if _, err := io.Copy(out, part(io.NewSectionReader(body, 0, body.Size()))); err != nil {
		s.over = true
		if s.w.Err() == nil {
			s.log.Error("failed to send the complete message", "email", m.email, "err", err)
		}
		return errEnded
	}
	_ = out.Close() // run sees the error, too
	return nil
}

// open opens the body of a message. It is kept for a while after another client deleted the message.
func (s *session) open(ctx context.Context, email store.EmailID) (BodyReader, error) {
	var id []byte
	v := s.cfg.Store.View()
	err := v.Emails([]store.EmailID{email}, func(_ int, e *storepb.Email) bool {
		id = append(id, e.GetBodyId()...)
		return false
	})
	v.Close()
	switch {
	case err != nil:
		return nil, fmt.Errorf("look up %s: %w", email, err)
	case id == nil:
		return nil, store.Errorf(store.ErrNotFound, "%s was deleted", email)
	}
	return openBody(ctx, s.cfg.Store, &s.bodyWait, id)
}
