package smtpd

import (
	"fmt"
	"strings"

	"github.com/quorumail/quorumail/internal/compose"
	"github.com/quorumail/quorumail/protocol/smtp"
)

// submit makes a user's message fit for the world (RFC 6409 §6): its authors must be the user, and Bcc does not leave.
func (s *intake) submit(m *incoming) error {
	h := m.head
	if err := s.checkAuthors(m); err != nil {
		return err
	}
	h.replace("bcc", "")
	h.replace("resent-bcc", "")
	h.replace("return-path", "") // RFC 5321 §4.4: it is added at final delivery
	return nil
}

// missing are the fields that every message has, and this one has not (RFC 6409 §8). Messages of other servers are left as they are.
func (s *intake) missing(m *incoming) string {
	var added strings.Builder
	if m.head.count("message-id") == 0 {
		m.messageID = fmt.Sprintf("<%s.%s@%s>", m.t.queueID, smtp.NewQueueID(m.now), s.srv.cfg.Hostname)
		added.WriteString(compose.Field("Message-ID", m.messageID))
	}
	if m.head.count("date") == 0 {
		fmt.Fprintf(&added, "Date: %s\r\n", m.now.Format("Mon, 2 Jan 2006 15:04:05 -0700"))
	}
	return added.String()
}

// trace is the session's part of a message's Received field. RFC 6531 §3.7.3: only a message that needs
// SMTPUTF8 may have UTF-8 in it, or it would need it from then on.
func (s *intake) trace(m *incoming) trace {
	t := m.t
	tr := trace{Helo: s.helo, Remote: s.remote, Hostname: s.srv.cfg.Hostname, Node: s.srv.cfg.Node, TLS: s.tls, HTTP: s.srv.cfg.Mode == JMAP,
		LMTP: s.srv.cfg.Mode == LMTP, Plain: s.plainHelo, Authed: s.authed, UTF8: t.utf8, QueueID: t.queueID, From: t.from.Wire(m.utf8), Date: m.now}
	tr.Local = s.isLocal()
	if len(t.recipients) == 1 {
		tr.For = t.recipients[0].address.Wire(m.utf8)
	}
	return tr
}
