package pop3d

import (
	"context"
	"strconv"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/pop3"
)

// stat: RFC 1939 §5, STAT. The reply has a form that programs read, in any language.
func (s *session) stat(context.Context, pop3.Command) error {
	count, octets := s.drop.total()
	s.w.OK(strconv.Itoa(count) + " " + strconv.FormatInt(octets, 10))
	return nil
}

// list: RFC 1939 §5, LIST.
func (s *session) list(_ context.Context, cmd pop3.Command) error {
	return s.tellEach(cmd, func(m *message) string { return strconv.FormatInt(m.size, 10) })
}

// uidl: RFC 1939 §7, UIDL.
func (s *session) uidl(_ context.Context, cmd pop3.Command) error {
	return s.tellEach(cmd, (*message).uniqueID)
}

// tellEach says something of one message, or of all that are not marked as deleted.
func (s *session) tellEach(cmd pop3.Command, what func(*message) string) error {
	if cmd.Args != "" {
		n, m, err := s.find(cmd)
		if err == nil {
			s.w.OK(strconv.Itoa(n) + " " + what(m))
		}
		return err
	}
	count, octets := s.drop.total()
	s.ok(i18n.New("pop3.summary", "%d messages, %d octets", count, octets))
	for i := range s.drop.messages {
		if m := &s.drop.messages[i]; !m.deleted {
			s.w.Line(strconv.Itoa(i+1) + " " + what(m))
		}
	}
	s.w.End()
	return nil
}

// find is the message that a command names. RFC 1939 §5: one that is marked as deleted cannot be named.
func (s *session) find(cmd pop3.Command) (n int, m *message, err error) {
	numbers, err := cmd.Numbers(1, 1)
	if err != nil {
		return 0, nil, misuse(i18n.New("pop3.number-expected", "Message number expected"))
	}
	m, err = s.message(numbers[0])
	return numbers[0], m, err
}

func (s *session) message(n int) (*message, error) {
	if n < 1 || n > len(s.drop.messages) {
		return nil, no("", i18n.New("pop3.no-message", "No such message: %d", n))
	}
	m := &s.drop.messages[n-1]
	if m.deleted {
		return nil, no("", i18n.New("pop3.marked-deleted", "Message %d is marked as deleted", n))
	}
	return m, nil
}

// noop: RFC 1939 §5, NOOP.
func (s *session) noop(context.Context, pop3.Command) error {
	s.ok(i18n.New("pop3.noop", "Still here"))
	return nil
}
