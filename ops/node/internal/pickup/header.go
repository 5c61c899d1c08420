package pickup

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/quorumail/quorumail/internal/compose"
	"github.com/quorumail/quorumail/internal/plaintext"
	"github.com/quorumail/quorumail/ops/internal/applications/maildrop"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/smtp"
)

const (
	maxNameBytes = 200
	sniffBytes   = 64 << 10
)

// message returns the content as a mail client would have submitted it (RFC 6409 §8).
func (d *delivery) message(trusted bool) (io.Reader, error) {
	h, body, err := maildrop.ReadHeader(io.NewSectionReader(d.content, 0, d.content.Size()))
	if err != nil {
		return nil, err
	}
	r, author := d.request, d.sender(trusted)
	h = slices.DeleteFunc(h, func(f maildrop.Field) bool {
		if !f.Is("from") {
			return false
		}
		name, ok := nameOnly(f)
		r.FullName = cmp.Or(name, r.FullName)
		return ok
	})
	drop := []string{"bcc", "resent-bcc", "return-path", "content-length"}
	if trusted && r.frontEnd {
		drop, r.FullName = append(drop, "from", "sender"), fmt.Sprintf("Front end %s: %s", r.Hostname, r.Login)
	}
	h = slices.DeleteFunc(h, func(f maildrop.Field) bool {
		return f.Is(drop...) || f.Is("date", "message-id") && strings.TrimSpace(f.Value) == ""
	})
	for i, f := range h {
		if f.Is("from", "sender", "reply-to", "to", "cc", "resent-from", "resent-sender", "resent-to", "resent-cc") {
			h[i] = d.completeField(f, trusted)
		}
	}
	if author.IsNull() {
		author = d.complete(smtp.Address{Local: "MAILER-DAEMON"}, trusted)
	}
	for _, f := range []maildrop.Field{
		field("From", formatMailbox(r.FullName, author)),
		field("Date", r.Time.Format(time.RFC1123Z)),
		field("Message-ID", "<"+r.key()+"@"+r.Hostname+">"),
	} {
		if !h.Has(strings.ToLower(f.Name)) {
			h = append(h, f)
		}
	}
	text := bufio.NewReaderSize(body, sniffBytes)
	if !h.Has("mime-version", "content-type", "content-transfer-encoding", "dkim-signature") && startsAsUTF8(text) {
		h = append(h, field("MIME-Version", "1.0"), field("Content-Type", "text/plain; charset=utf-8"), field("Content-Transfer-Encoding", "8bit"))
	}
	return h.Join(text), nil
}

// nameOnly returns the text of a field that has no address, such as "From: Backup Script".
func nameOnly(f maildrop.Field) (name string, ok bool) {
	var names []string
	for _, item := range f.Addresses() {
		if !isName(item) {
			return "", false
		}
		names = append(names, item.Name)
	}
	return strings.Join(names, ", "), true
}

// isName reports whether an element of an address list has words but no address.
func isName(item mime.Address) bool {
	return item.Kind == mime.Mailbox && item.Mailbox == "" && item.Host == ""
}

// startsAsUTF8 reports whether a body needs the charset label that scripts usually omit.
func startsAsUTF8(body *bufio.Reader) bool {
	start, _ := body.Peek(sniffBytes) // a read error recurs when the message is read
	for len(start) > sniffBytes-utf8.UTFMax && !utf8.Valid(start) {
		start = start[:len(start)-1] // the last character may be cut
	}
	return plaintext.HasEightBit(start) && utf8.Valid(start)
}

// completeField adds the domain to the user names in an address field. A field without user names
// stays as it is, byte for byte.
func (d *delivery) completeField(f maildrop.Field, trusted bool) maildrop.Field {
	var b strings.Builder
	changed, separator, items := false, " ", f.Addresses()
	for i, item := range items {
		switch a := (smtp.Address{Local: item.Mailbox, Domain: item.Host}); {
		case isName(item) && i+1 < len(items) && items[i+1].Name != "": // a display name with an unquoted comma
			items[i+1].Name = item.Name + ", " + items[i+1].Name
			continue
		case isName(item):
			b.WriteString(separator + compose.Phrase(mime.DecodeHeader(item.Name)))
		case item.Kind == mime.GroupStart:
			name := smtp.Quote(item.Mailbox)
			if compose.NeedsEncoding(name) {
				name = compose.Phrase(mime.DecodeHeader(item.Mailbox)) + " "
			}
			b.WriteString(separator + name + ":")
			separator = " "
			continue
		case item.Kind == mime.GroupEnd:
			b.WriteString(";")
		default:
			changed = changed || d.isUserName(a)
			b.WriteString(separator + formatMailbox(item.Name, d.complete(a, trusted)))
		}
		separator = ", "
	}
	if !changed {
		return f
	}
	return field(f.Name, b.String())
}

func formatMailbox(name string, a smtp.Address) string {
	if name = plaintext.Truncate(mime.DecodeHeader(name), maxNameBytes); name == "" {
		return a.Wire(false)
	}
	return compose.Mailbox(name, a.Wire(false))
}

func field(name, value string) maildrop.Field {
	_, folded, _ := strings.Cut(compose.Field(name, value), ":")
	return maildrop.Field{Name: name, Value: strings.TrimSuffix(folded, "\r\n")}
}
