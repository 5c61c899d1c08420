package pop3d

import (
	"context"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/pop3"
)

// capa: RFC 2449 §5. What is offered depends on the state.
func (s *session) capa(_ context.Context, cmd pop3.Command) error {
	if cmd.Args != "" {
		return misuse(i18n.New("pop3.capa-syntax", "CAPA takes no argument"))
	}
	s.ok(i18n.New("pop3.capabilities", "Capability list follows"))
	for _, c := range s.capabilities() {
		s.w.Line(c)
	}
	s.w.End()
	return nil
}

func (s *session) capabilities() []string {
	list := []string{"TOP", "UIDL", "RESP-CODES", "AUTH-RESP-CODE", "PIPELINING", "UTF8 USER", "LANG",
		"EXPIRE NEVER",  // RFC 2449 §6.7: nothing is deleted but what the client deletes
		"LOGIN-DELAY 0", // RFC 2449 §6.5: who comes again at once is let in
		"IMPLEMENTATION Quorumail"}
	if s.drop != nil {
		return list
	}
	if s.cfg.TLS != nil && !s.conn.Encrypted() {
		list = append(list, "STLS")
	}
	if s.mayLogIn() {
		list = append(list, "USER", "SASL "+s.mechanisms())
	}
	return list
}

// utf8: RFC 6856 §2. Messages are sent as they are with or without it, and names and passwords are read as UTF-8.
func (s *session) utf8(_ context.Context, cmd pop3.Command) error {
	if cmd.Args != "" {
		return misuse(i18n.New("pop3.utf8-syntax", "UTF8 takes no argument"))
	}
	s.ok(i18n.New("pop3.utf8", "UTF-8 enabled"))
	return nil
}
