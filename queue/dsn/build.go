package dsn

import (
	"cmp"
	"fmt"
	"io"
	"unicode/utf8"

	"github.com/quorumail/quorumail/internal/compose"
)

// Build writes the notice, a whole message with CRLF line ends, to w. It holds one header of the original in memory, never its body. Its
// errors are those of a Report that cannot be told (ErrReport), of reading the original, and of w.
func Build(w io.Writer, r Report) error {
	if err := r.check(); err != nil {
		return err
	}
	body := compose.Multipart("report; report-type=delivery-status") // RFC 6522 §3
	var err error
	if body.Parts, err = r.parts(); err == nil {
		err = compose.Write(w, r.header(), body)
	}
	if err != nil {
		return fmt.Errorf("build DSN %s: %w", r.ID, err)
	}
	return nil
}

func (r *Report) header() string {
	subject := r.join(" / ", subjects[r.Kind].In)
	if about := clean(r.Subject, 200); about != "" {
		subject += ": " + about
	}
	return compose.Field("From", compose.Mailbox(clean(cmp.Or(r.FromName, "Mail Delivery System"), 100), r.From.Wire(r.NeedsUTF8()))) +
		compose.Addresses("To", r.To.Wire(r.NeedsUTF8())) + compose.Text("Subject", subject) + compose.Date("Date", r.Now) +
		compose.MessageID(r.ID+"@"+r.ReportingMTA) + compose.InReplyTo(r.MessageID, "") +
		compose.Field("Auto-Submitted", "auto-replied") + // RFC 3834 §5
		compose.Field("Content-Language", r.join(", ", func(tag string) string { return tag }))
}

func (r *Report) parts() ([]compose.Part, error) {
	back, third := nothing, []compose.Part(nil)
	if r.Original != nil {
		limit := cmp.Or(max(r.MaxOriginalBytes, 0), DefaultMaxOriginalBytes)
		o, err := scanOriginal(r.Original, limit)
		if err != nil {
			return nil, err
		}
		back = r.choose(o, limit)
		third = append(third, r.returnedPart(o, back))
	}
	return append([]compose.Part{described("Notification", compose.PlainText(r.explanation(back))), described("Delivery report", r.statusPart())}, third...), nil
}

func described(description string, p compose.Part) compose.Part {
	p.Header = compose.Text("Content-Description", description)
	return p
}

// returnedPart is the third part. A header in UTF-8 needs the global types, which are encoded
// unless the DSN travels with SMTPUTF8 (RFC 6532 §3.7).
func (r *Report) returnedPart(o *original, back returned) compose.Part {
	p := described("Message headers", compose.Part{Type: "text/rfc822-headers", Open: compose.String(string(o.header))})
	globalType := "message/global-headers"
	if back == whole {
		p, globalType = described("Undelivered message", compose.Part{Type: "message/rfc822", Open: o.reopen}), "message/global"
	}
	if o.header8 && utf8.Valid(o.header) {
		if p.Type = globalType; !r.NeedsUTF8() || o.noLines {
			p.Encoding = compose.Base64
		}
	} else if o.noLines {
		p.Encoding = compose.QuotedPrintable // RFC 6522 §4
	}
	return p
}
