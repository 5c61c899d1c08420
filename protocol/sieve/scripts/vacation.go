package scripts

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/quorumail/quorumail/internal/compose"
	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/sieve"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// Vacation is an account's notice of absence (RFC 8621 §8). Its words are kept while it is off.
type Vacation struct {
	Enabled bool      `json:"enabled"`
	From    time.Time `json:"from,omitzero"`     // mail from this moment on is answered; zero: at once
	Until   time.Time `json:"until,omitzero"`    // mail before this moment is; zero: until it is turned off
	Subject string    `json:"subject,omitempty"` // empty: made from that of the message
	Text    string    `json:"text,omitempty"`
	HTML    string    `json:"html,omitempty"`
}

// Limits of a Vacation.
const (
	MaxVacationBytes        = 32 << 10 // Text and HTML together
	MaxVacationSubjectBytes = 900
)

// What is wrong with a Vacation. Each comes with store.ErrInvalid.
var (
	ErrDates   = i18n.Errorf(nil, "sieve-script.invalid-dates", "the auto-reply must end after it begins, and years must have four digits")
	ErrSubject = i18n.Errorf(nil, "sieve-script.invalid-subject", "the subject must be a single line of at most %d bytes", MaxVacationSubjectBytes)
	ErrBody    = i18n.Errorf(nil, "sieve-script.invalid-body", "the auto-reply text must be at most %d KiB and contain no control characters", MaxVacationBytes>>10)
)

const (
	idVacation      = "vacation"
	keyVacationJSON = "vacation.json"
)

// defaultReply is sent if the user wrote no text. The reader's language is unknown, so it has every
// language, with English last.
func defaultReply() string {
	var paragraphs []string
	for _, language := range slices.Backward(i18n.Languages()) {
		paragraphs = append(paragraphs, i18n.New("sieve-script.default-reply", "I am away, and will read your message when I am back.").In(language))
	}
	return strings.Join(paragraphs, "\n\n") + "\n"
}

// ReadVacation reads an account's setting.
func ReadVacation(v *state.View, account store.AccountID) (Vacation, error) {
	row, err := vacations.Get(v, account, keyVacationJSON)
	return row.Value, err
}

// Vacation reads an account's setting behind a read barrier.
func (k *Keeper) Vacation(ctx context.Context, account store.AccountID) (Vacation, error) {
	return read(ctx, k, func(v *state.View) (Vacation, error) { return ReadVacation(v, account) })
}

// SetVacation is an edit with [Draft.SetVacation] alone.
func (k *Keeper) SetVacation(ctx context.Context, account store.AccountID, v Vacation) error {
	return k.Edit(ctx, account, func(d *Draft) error { return d.SetVacation(v) })
}

// Vacation is the setting as it was when the edit began.
func (d *Draft) Vacation() (Vacation, error) { return ReadVacation(d.view, d.account) }

// SetVacation changes the setting. After any change, those who had the notice get the new one when they write again.
func (d *Draft) SetVacation(v Vacation) error {
	v.From, v.Until = v.From.UTC().Truncate(time.Second), v.Until.UTC().Truncate(time.Second)
	if err := v.check(); err != nil {
		return &Refusal{i18n.FromError(err).Err(errors.Join(store.ErrInvalid, err))}
	}
	if old, err := d.Vacation(); err != nil || old == v {
		return err
	}
	raw, err := json.Marshal(v)
	if err != nil {
		return err
	}
	if err := d.generate(idVacation, v.script(d.Revision)); err != nil {
		return err
	}
	d.writeText(keyVacationJSON, raw)
	return nil
}

func (v Vacation) check() error {
	unprintable := func(r rune) bool { return unicode.IsControl(r) && !unicode.IsSpace(r) }
	switch body := v.Text + v.HTML; {
	case !v.Until.IsZero() && !v.Until.After(v.From), min(v.From.Year(), v.Until.Year()) < 1, max(v.From.Year(), v.Until.Year()) > 9999:
		return ErrDates
	case len(v.Subject) > MaxVacationSubjectBytes || !utf8.ValidString(v.Subject) || strings.ContainsFunc(v.Subject, unicode.IsControl):
		return ErrSubject
	case len(body) > MaxVacationBytes || !utf8.ValidString(body) || strings.ContainsFunc(body, unprintable):
		return ErrBody
	}
	return nil
}

// script does not require "variables", so "${…}" in the user's words stays as it is.
func (v Vacation) script(revision uint64) string {
	if !v.Enabled {
		return ""
	}
	action := fmt.Sprintf(`vacation :days 7 :handle "setting-%d"`, revision)
	if v.Subject != "" {
		action += " :subject " + sieve.Quote(v.Subject)
	}
	if v.HTML != "" {
		action += " :mime " + sieve.Quote(v.entity())
	} else {
		action += " " + sieve.Quote(withCRLF(cmp.Or(v.Text, defaultReply())))
	}
	return fmt.Sprintf("require [\"vacation\", \"date\", \"relational\"];\r\nif allof (%s, %s) {\r\n  %s;\r\n}\r\n", nowIs("ge", v.From), nowIs("lt", v.Until), action)
}

// nowIs is a test that compares the time of delivery with t, as texts (RFC 5260 §5). Without a zone, t sorts before the same second with any.
func nowIs(relation string, t time.Time) string {
	if t.IsZero() {
		return "true"
	}
	return fmt.Sprintf(`currentdate :zone "+0000" :value %q "iso8601" %q`, relation, t.Format("2006-01-02T15:04:05"))
}

// entity is the auto-reply as MIME.
func (v Vacation) entity() string {
	body := textPart("html", v.HTML)
	if v.Text != "" {
		body = compose.Multipart("alternative", textPart("plain", v.Text), body)
	}
	var b strings.Builder
	_ = body.Write(&b) // memory cannot fail
	return b.String()
}

// textPart uses base64, in which Vietnamese text grows least.
func textPart(subtype, text string) compose.Part {
	return compose.Part{Type: "text/" + subtype + "; charset=utf-8", Encoding: compose.Base64, Open: compose.String(withCRLF(text))}
}

func withCRLF(text string) string {
	return strings.NewReplacer("\r\n", "\r\n", "\r", "\r\n", "\n", "\r\n").Replace(text)
}
