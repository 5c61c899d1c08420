// Package letter sends what the site itself has to tell its people.
//
// Data flow: a [Letter] ─► one message with its text in each of the site's languages ─► one command, which delivers it and changes the memo by which
// its writer knows that it was sent. So it is sent once, whichever node writes it and whenever that dies.
//
// Goroutines: none.
package letter

import (
	"context"
	"io"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/compose"
	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/pipeline"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue/dsn"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Store takes a message whose bytes write writes.
type Store interface {
	AddMessage(ctx context.Context, msg *storepb.AddMessage, write func(io.Writer) error) (*storepb.Result, error)
}

// Sender sends letters. All fields but Local are required.
type Sender struct {
	Store     Store
	From      func() smtp.Address // whom a reader can answer
	Hostname  string
	Languages func() []dsn.Language
	Now       func() time.Time
	// Local reports whether a domain is of this site. A letter to such a domain comes from its own
	// postmaster, so that a reply does not reach another domain. Nil: all letters come from From.
	Local func(domain string) bool
}

// Letter is one message.
type Letter struct {
	// To get it whatever their quotas and their rules say, each once.
	To []state.Recipient
	// Text is what it says in one language.
	Text func(dsn.Language) (subject, body string)
	// Memo is changed with it. If that is refused (store.ErrConflict), nothing is sent.
	Memo *storepb.MemoChange
	// MoreMemos are changed with it in the same way.
	MoreMemos []*storepb.MemoChange
	// Attachment may be nil.
	Attachment *Attachment
}

// Attachment is a file in a letter. It is sent as application/octet-stream, so that mail clients
// do not display it.
type Attachment struct {
	Name    string
	Content []byte
}

// Localized returns a Letter.Text that translates subject and body from the catalogue.
func Localized(subject, body i18n.Message) func(dsn.Language) (subject, body string) {
	return func(l dsn.Language) (string, string) { return subject.In(string(l)), body.In(string(l)) }
}

// SendWith is Send with change as the letter's Memo.
func (s *Sender) SendWith(ctx context.Context, l Letter, change record.Change) (err error) {
	if l.Memo, err = change.Memo(); err != nil {
		return err
	}
	return s.Send(ctx, l)
}

// Send delivers a letter.
func (s *Sender) Send(ctx context.Context, l Letter) error {
	now := s.Now()
	id, memos := smtp.NewQueueID(now), l.MoreMemos
	if l.Memo != nil {
		memos = append([]*storepb.MemoChange{l.Memo}, memos...)
	}
	return pipeline.Notification.Send(ctx, s.Store, pipeline.SystemMail{QueueID: id, Now: now, To: pipeline.Direct(l.To...), Memos: memos,
		Write: func(w io.Writer, to []string) error { return s.write(w, l, to, id) }})
}

// Write writes a letter, for a caller that delivers it by itself.
func (s *Sender) Write(w io.Writer, text func(dsn.Language) (subject, body string), to []string, queueID string) error {
	return s.write(w, Letter{Text: text}, to, queueID)
}

func (s *Sender) write(w io.Writer, l Letter, to []string, queueID string) error {
	var subjects, bodies []string
	for _, language := range s.Languages() {
		subject, body := l.Text(language)
		subjects, bodies = append(subjects, subject), append(bodies, body)
	}
	body := compose.PlainText(strings.Join(bodies, "\n----------\n\n"))
	if file := l.Attachment; file != nil {
		body = compose.Multipart("mixed", body, compose.File("application/octet-stream", file.Name, file.Content))
	}
	return compose.Write(w, compose.Field("Return-Path", "<>")+compose.Addresses("From", s.sender(to).String())+compose.Addresses("To", to...)+
		compose.Text("Subject", strings.Join(subjects, " / "))+compose.Date("Date", s.Now())+compose.MessageID(queueID+"@"+s.Hostname)+
		compose.Field("Auto-Submitted", "auto-generated"), body)
}

// sender returns the From address for a list of recipients. The first local one decides.
func (s *Sender) sender(to []string) smtp.Address {
	for _, recipient := range to {
		if a, err := smtp.ParseAddress(recipient); err == nil && s.Local != nil && s.Local(a.Domain) {
			return smtp.Address{Local: "postmaster", Domain: a.Domain}
		}
	}
	return s.From()
}

// EncodeField is a text as the value of a field such as Subject (RFC 2047).
func EncodeField(text string) string {
	return strings.TrimSpace(strings.TrimPrefix(compose.Text("Subject", text), "Subject:"))
}

// WriteText ends a header with the fields for plain text, and writes that.
func WriteText(w io.Writer, text string) error { return compose.PlainText(text).Write(w) }
