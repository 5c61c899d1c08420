package pickup

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"net/mail"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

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
			h[i].Value = d.completeField(f, trusted)
		}
	}
	if author.IsNull() {
		author = d.complete(smtp.Address{Local: "MAILER-DAEMON"}, trusted)
	}
	for _, f := range []maildrop.Field{
		{Name: "From", Value: " " + formatMailbox(r.FullName, author)},
		{Name: "Date", Value: " " + r.Time.Format(time.RFC1123Z)},
		{Name: "Message-ID", Value: " <" + r.key() + "@" + r.Hostname + ">"},
	} {
		if !h.Has(strings.ToLower(f.Name)) {
			h = append(h, f)
		}
	}
	text := bufio.NewReaderSize(body, sniffBytes)
	if !h.Has("mime-version", "content-type", "content-transfer-encoding", "dkim-signature") && startsAsUTF8(text) {
		h = append(h, maildrop.Header{{Name: "MIME-Version", Value: " 1.0"},
			{Name: "Content-Type", Value: " text/plain; charset=utf-8"}, {Name: "Content-Transfer-Encoding", Value: " 8bit"}}...)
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
func (d *delivery) completeField(f maildrop.Field, trusted bool) string {
	var b strings.Builder
	changed, separator := false, " "
	for _, item := range f.Addresses() {
		switch a := (smtp.Address{Local: item.Mailbox, Domain: item.Host}); {
		case isName(item): // the first half of a display name with an unquoted comma
			b.WriteString(separator + smtp.Quote(item.Name))
		case item.Kind == mime.GroupStart:
			b.WriteString(separator + smtp.Quote(item.Mailbox) + ":")
			separator = " "
			continue
		case item.Kind == mime.GroupEnd:
			b.WriteString(";")
		default:
			changed = changed || d.isUserName(a)
			b.WriteString(separator + formatMailbox(item.Name, d.complete(a, trusted)))
		}
		separator = ",\r\n "
	}
	if !changed {
		return f.Value
	}
	return b.String()
}

func formatMailbox(name string, a smtp.Address) string {
	if name = plaintext.ReplaceControls(plaintext.Truncate(mime.DecodeHeader(name), maxNameBytes), ' '); name == "" {
		return a.Wire(false)
	}
	return (&mail.Address{Name: name, Address: a.Local + "@" + smtp.DomainOf(a.Wire(false))}).String()
}
