package quarantine

import (
	"strings"
	"time"
	"unicode"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/queue/dsn"
	"github.com/quorumail/quorumail/queue/letter"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// list is what tells somebody which messages were kept.
type list struct {
	as    role
	keep  time.Duration
	items []item
	more  int // that are only counted
}

// maxListed bounds a list: strangers decide how much there is to tell.
const maxListed = 200

func (l list) text(language dsn.Language) (subject, body string) {
	title := i18n.New("digest.recipient-subject", "Quarantined messages")
	intro := i18n.New("digest.recipient-intro", "These messages were quarantined because they look harmful or deceptive.")
	if l.as == sender {
		title = i18n.New("digest.sender-subject", "Your mail was not sent")
		intro = i18n.New("digest.sender-intro", "These messages that you sent were not delivered. They were quarantined because they appear to be spam or to contain a virus.")
	}
	parts := []i18n.Message{intro, i18n.New("digest.advice", "If a message was quarantined by mistake, reply with its queue ID, and your administrator can release it.\n"+
		"Quarantined messages are deleted after %d days.\n", int(l.keep/(24*time.Hour)))}
	for _, it := range l.items {
		parts = append(parts, item{it.id, shown(it.from), shown(it.to), shown(it.subject), shown(it.why)}.message())
	}
	if l.more > 0 {
		parts = append(parts, i18n.New("digest.more", "There are %d more: ask your administrator.\n", l.more))
	}
	return letter.Localized(title, i18n.Join("\n", parts...))(language)
}

// item is a message as its recipient would know it.
type item struct{ id, from, to, subject, why string }

func (it item) message() i18n.Message {
	return i18n.New("digest.item", "Queue ID: %s\nFrom: %s\nTo: %s\nSubject: %s\nReason: %s\n", it.id, it.from, it.to, it.subject, it.why)
}

func describe(v *state.View, e *storepb.QueueEntry) (item, error) {
	m, err := v.QueueMessage(e.Message)
	if err != nil {
		return item{}, err
	}
	out := item{id: m.QueueId, from: m.EnvelopeFrom, to: e.Address, why: e.Reason}
	email, err := v.Email(store.EmailID(m.Email))
	if err != nil {
		return item{}, err
	}
	s, err := mime.UnmarshalSummary(email.Summary)
	if err != nil {
		return out, nil // the envelope's sender will do
	}
	if envelope, known := s.Envelope(); known {
		out.subject = mime.DecodeHeader(envelope.Subject.Text)
		if len(envelope.From) > 0 {
			a := envelope.From[0]
			out.from = mime.DecodeHeader(a.Name) + " <" + a.Mailbox + "@" + a.Host + ">"
		}
	}
	return out, nil
}

// shown is a stranger's text on one line, bounded.
func shown(s string) string {
	s = strings.Map(func(r rune) rune {
		if unicode.IsControl(r) || unicode.In(r, unicode.Cf) {
			return ' '
		}
		return r
	}, strings.ToValidUTF8(s, "?"))
	if runes := []rune(s); len(runes) > 200 {
		s = string(runes[:200]) + "…"
	}
	return s
}
