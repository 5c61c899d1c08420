package mailsearch

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/plaintext"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
)

// maxTermBytes bounds a term as JSON. The audit log would shorten a longer one.
const maxTermBytes = 1000

// maxShownBytes bounds each header field in a result.
const maxShownBytes = 1000

var partyFields = []string{"from", "sender", "reply-to", "to", "cc", "bcc"}

// filter is a MailFilter that is ready to match. A pattern is nil if its field is not set.
type filter struct {
	account, messageID   string
	party, subject, text *mime.Pattern
	textSearcher         *mime.Searcher
	since, until         time.Time
}

func newFilter(q admin.MailFilter) (*filter, error) {
	unknown := func(source string) bool { return !slices.Contains(sources, source) }
	if len(q.Sources) > len(sources) || slices.ContainsFunc(q.Sources, unknown) {
		return nil, i18n.Errorf(store.ErrInvalid, "archive.bad-source", "the sources must be some of archive, mailbox and deleted")
	}
	for _, term := range []string{q.Account, q.Party, q.Subject, q.MessageID, q.Text} {
		if raw, err := json.Marshal(term); err != nil || len(raw) > maxTermBytes {
			return nil, i18n.Errorf(store.ErrInvalid, "archive.term-too-long", "a search term is too long: the limit is %d bytes", maxTermBytes)
		}
	}
	f := &filter{messageID: bareID(q.MessageID), party: pattern(q.Party), subject: pattern(q.Subject), text: pattern(q.Text), since: q.Since, until: q.Until}
	if f.text != nil {
		f.textSearcher = mime.NewSearcher(f.text, true)
	}
	if q.Account != "" {
		address, err := smtp.ParseAddress(strings.TrimSpace(q.Account))
		if err != nil {
			return nil, i18n.Errorf(store.ErrInvalid, "api.bad-address", "%q is not a valid address: %w", q.Account, err)
		}
		f.account = address.Canonical()
	}
	return f, nil
}

func pattern(term string) *mime.Pattern {
	if term = strings.TrimSpace(term); term == "" {
		return nil
	}
	return mime.NewPhrasePattern(term)
}

func bareID(id string) string { return strings.Trim(id, "<> \t") }

func (f *filter) inPeriod(t time.Time) bool {
	return (f.since.IsZero() || !t.Before(f.since)) && (f.until.IsZero() || t.Before(f.until))
}

// consider adds a hit to the page if its message matches. A message that cannot be read is added
// and marked, because an auditor must not take it for one that does not match.
func (s *scan) consider(ctx context.Context, hit *Hit, email store.EmailID, parties []string, text indexed) error {
	m, err := s.load(email)
	if err != nil {
		return err
	}
	defer m.close()
	if m.email != nil {
		hit.EnvelopeFrom = m.email.EnvelopeFrom
	}
	if s.filter.matches(ctx, m, append(parties, hit.EnvelopeFrom), text) {
		shown := func(name string) string {
			return plaintext.Truncate(strings.TrimSpace(mime.DecodeHeader(strings.Join(m.fields(ctx, name), ", "))), maxShownBytes)
		}
		hit.From, hit.To, hit.Subject = shown("from"), shown("to"), shown("subject")
		if hit.MessageID == "" {
			hit.MessageID = shown("message-id")
		}
		if hit.Unread = m.err != nil; m.email != nil {
			lost, err := s.v.IsLost(store.BodyID(m.email.BodyId))
			if err != nil {
				return err
			}
			if !lost {
				hit.Email = m.email
			}
		}
		s.page.Hits = append(s.page.Hits, hit)
	}
	return ctx.Err()
}

// matches reports false only if the message is known not to match.
func (f *filter) matches(ctx context.Context, m *message, parties []string, text indexed) bool {
	in := func(p *mime.Pattern, name string) bool {
		return slices.ContainsFunc(m.fields(ctx, name), func(value string) bool {
			return slices.ContainsFunc(mime.SearchedValues(name, value), p.In)
		}) || m.err != nil
	}
	isID := func(value string) bool { return bareID(value) == f.messageID }
	switch {
	case f.messageID != "" && !slices.ContainsFunc(m.fields(ctx, "message-id"), isID) && m.err == nil:
		return false
	case f.subject != nil && !in(f.subject, "subject"):
		return false
	case f.party != nil && !slices.ContainsFunc(parties, f.party.In) && !slices.ContainsFunc(partyFields, func(name string) bool { return in(f.party, name) }):
		return false
	}
	return f.text == nil || text == hasText || m.contains(ctx, f.textSearcher) || m.err != nil
}
