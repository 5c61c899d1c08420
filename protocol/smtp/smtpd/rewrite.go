package smtpd

import (
	"bufio"
	"cmp"
	"io"

	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
)

// Outgoing describes a message that a logged-in user submits.
type Outgoing struct {
	QueueID    string
	Account    store.AccountID
	Author     smtp.Address // the first address of the From field
	Recipients []smtp.Address
}

// Rewriter writes a changed message to w. If it reports no change, it has written nothing.
type Rewriter func(w io.Writer, message *io.SectionReader) (changed bool, err error)

// rewrite applies Config.Rewrite. It comes before the checks, which may sign the message. The resend
// key is that of the client's bytes, so a changed signature does not hide a duplicate. The caller
// calls end when the message has been read.
func (s *intake) rewrite(m *incoming) (end func(), err error) {
	end = func() {}
	cfg := &s.srv.cfg
	rewriter, err := s.rewriterFor(m)
	if err != nil || rewriter == nil {
		return end, err
	}
	kept, err := cfg.newSpool(m.writeContent)
	if err != nil {
		return end, err
	}
	changed := false
	spare, err := cfg.newSpool(func(w io.Writer) (err error) {
		changed, err = rewriter(w, kept.section())
		return cmp.Or(kept.failure(), err)
	})
	if err != nil {
		return kept.close, err
	}
	if changed {
		kept, spare = spare, kept
	}
	spare.close()
	r := bufio.NewReader(kept.section())
	m.rest, m.eightBit = r, eightBit{}
	m.head, err = readHead(r, 2*cfg.Limits.HeaderBytes) // the limit was checked before fields were added
	return kept.close, err
}

func (s *intake) rewriterFor(m *incoming) (Rewriter, error) {
	if s.srv.cfg.Rewrite == nil || !s.srv.cfg.Mode.submits() {
		return nil, nil
	}
	out := Outgoing{QueueID: m.t.queueID, Account: s.who.Account}
	if authors, _ := readAuthors(firstOf(m.head.values("from"))); len(authors) > 0 { // that of resent mail may be malformed
		out.Author = authors[0].address
	}
	for _, r := range m.t.recipients {
		out.Recipients = append(out.Recipients, r.address)
	}
	return s.srv.cfg.Rewrite(out)
}
