package recall

import (
	"context"
	"slices"
	"strings"
	"time"
	"unicode"

	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/plaintext"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

const (
	maxCriterionBytes = 2000
	maxShownBytes     = 300
)

// criteria is a request in the form in which it is compared.
type criteria struct {
	messageID, sender, subject string // a sender that begins with "@" is a whole domain
	since                      time.Time
}

// newCriteria refuses a field that is set but compares as empty, which would match every message.
func newCriteria(r admin.RecallRequest) (criteria, error) {
	c := criteria{messageID: bareID(r.MessageID), subject: foldSubject(r.Subject), since: r.Since}
	if r.Sender != "" {
		var err error
		if c.sender, err = parseSender(strings.Trim(r.Sender, "<> ")); err != nil {
			return c, i18n.Errorf(store.ErrInvalid, "directory.invalid-address", "cannot use %q: %w", r.Sender, err)
		}
	}
	if c.messageID+c.sender+c.subject == "" || r.MessageID != "" && c.messageID == "" || r.Subject != "" && c.subject == "" {
		return c, i18n.Errorf(store.ErrInvalid, "recall.no-criteria", "give a Message-ID, a sender or a subject; none of them may be blank")
	}
	if max(len(r.MessageID), len(r.Subject)) > maxCriterionBytes {
		return c, i18n.Errorf(store.ErrInvalid, "recall.too-long", "the Message-ID and the subject must each be at most %d bytes", maxCriterionBytes)
	}
	return c, nil
}

// parseSender takes an address, or a domain as "@example.org" or "*@example.org".
func parseSender(sender string) (string, error) {
	if domain, whole := strings.CutPrefix(strings.TrimPrefix(sender, "*"), "@"); whole {
		domain, err := smtp.ParseASCIIDomain(domain)
		return "@" + domain, err
	}
	a, err := smtp.ParseAddress(sender)
	return a.Canonical(), err
}

func bareID(messageID string) string { return strings.Trim(messageID, "<> \t\r\n") }

// foldSubject makes subjects equal that differ only in encoding, Unicode form, letter case, white
// space or invisible characters. Diacritics stay: in Vietnamese they distinguish words.
func foldSubject(subject string) string {
	visible := strings.Map(func(r rune) rune {
		if unicode.Is(unicode.Cf, r) {
			return -1
		}
		return r
	}, mime.DecodeHeader(subject))
	return strings.Join(strings.Fields(norm.NFKC.String(cases.Fold().String(norm.NFKC.String(visible)))), " ")
}

// matches compares every occurrence of a field, because mail clients differ in which one they show.
func (c criteria) matches(h mime.Header, envelopeFrom string) bool {
	return (c.messageID == "" || slices.ContainsFunc(h.Values("Message-ID"), c.hasID)) &&
		(c.sender == "" || c.isSender(envelopeFrom) || slices.ContainsFunc(h.Values("From"), c.hasAuthor)) &&
		(c.subject == "" || slices.ContainsFunc(h.Values("Subject"), c.isSubject))
}

// hasID ignores the comments that may surround a Message-ID (RFC 5322 §3.6.4).
func (c criteria) hasID(field string) bool {
	return slices.ContainsFunc(append(mime.ParseMessageIDs(field), field), func(id string) bool { return bareID(id) == c.messageID })
}

func (c criteria) hasAuthor(field string) bool {
	return slices.ContainsFunc(mime.ParseAddressList(field), func(a mime.Address) bool { return c.isSender(a.Mailbox + "@" + a.Host) })
}

func (c criteria) isSubject(field string) bool { return foldSubject(field) == c.subject }

func (c criteria) isSender(address string) bool {
	a, err := smtp.ParseAddress(address)
	if err != nil {
		return false
	}
	domain, err := smtp.ASCIIDomain(a.Domain)
	return a.Canonical() == c.sender || err == nil && "@"+domain == c.sender
}

// headerOf returns a header that has the named fields. It reads the body if the summary lacks one of
// them, so that padding a header does not hide a message.
func (s *Service) headerOf(ctx context.Context, e *storepb.Email, names ...string) (mime.Header, error) {
	if summary, err := mime.UnmarshalHead(e.Summary); err == nil {
		unknown := func(name string) bool { _, _, known := summary.Field(name); return !known }
		if len(summary.OmittedFields) == 0 || !slices.ContainsFunc(names, unknown) {
			return mime.ParseHeader(summary.Fields), nil
		}
	}
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	body, err := s.cfg.OpenBody(ctx, store.BodyID(e.BodyId))
	if err != nil {
		return nil, err
	}
	defer body.Close()
	return mime.ReadHeader(body)
}

// match is an email that matches. One whose header could not be read is only counted.
type match struct {
	admin.RecalledMessage
	unreadable bool
}

// matchEmails adds the matches among the emails that it has not looked at yet.
func (x *search) matchEmails(ctx context.Context, v *state.View) error {
	return v.EachEmailAfter(x.lastEmail, func(id store.EmailID, e *storepb.Email) error {
		x.lastEmail = id
		if len(e.Summary) == 0 || time.UnixMilli(e.ReceivedUnixMs).Before(x.criteria.since) { // an upload has no summary
			return nil
		}
		h, err := x.s.headerOf(ctx, e, "message-id", "from", "subject")
		switch {
		case err != nil:
			x.matches[uint64(id)] = &match{unreadable: true}
		case x.criteria.matches(h, e.EnvelopeFrom):
			x.matches[uint64(id)] = &match{RecalledMessage: admin.RecalledMessage{Received: time.UnixMilli(e.ReceivedUnixMs),
				From: shown(h, "From"), Subject: shown(h, "Subject"), MessageID: shown(h, "Message-ID")}}
		}
		if len(x.matches) > maxCopies {
			return errTooMany()
		}
		return ctx.Err()
	})
}

func shown(h mime.Header, name string) string {
	value := strings.Join(h.Values(name), " / ")
	return plaintext.Truncate(plaintext.ReplaceControls(strings.TrimSpace(mime.DecodeHeader(value)), ' '), maxShownBytes)
}
