package remote

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/quorumail/quorumail/internal/compose"
	"github.com/quorumail/quorumail/internal/plaintext"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/smtp"
)

// utf8Error is met by a header that has no form in ASCII.
type utf8Error struct{ field string }

func (e *utf8Error) Error() string {
	return "the message needs SMTPUTF8, which the server does not offer, for an address in the header field " + e.field
}

func (e *utf8Error) Unwrap() error { return errConvert }

// headerInASCII is a header without bytes above 127: text becomes encoded words (RFC 2047), the names of files are written as in RFC 2231, domains get
// their A-labels. Only an address whose local part is not ASCII has no such form. Fields that are ASCII stay as they are.
func headerInASCII(raw []byte) ([]byte, error) {
	var out []byte
	rest := raw
	for _, f := range mime.ParseHeader(raw) {
		rest = rest[len(f.Raw):]
		field, err := fieldInASCII(f)
		if err != nil {
			return nil, err
		}
		out = append(out, field...)
	}
	return append(out, rest...), nil
}

// repairedInASCII is headerInASCII that cannot fail. An address without an ASCII form becomes the
// name of an empty group (RFC 6857 §3.1.8). Any other field without such a form stays as it is.
func repairedInASCII(raw []byte) (out []byte) {
	for _, f := range mime.ParseHeader(raw) {
		field, err := fieldInASCII(f)
		if address := new(utf8Error); errors.As(err, &address) {
			field = asGroups(f)
		} else if err != nil {
			field = f.Raw
		}
		out, raw = append(out, field...), raw[len(f.Raw):]
	}
	return append(out, raw...)
}

// asGroups drops the names of existing groups, because groups do not nest.
func asGroups(f mime.Field) []byte {
	var list []string
	for _, a := range mime.ParseAddressList(f.Value()) {
		if a.Host == "" {
			continue
		}
		name, address := mime.DecodeHeader(a.Name), smtp.Quote(a.Mailbox)+"@"+a.Host
		text := compose.Mailbox(name, address)
		if !plaintext.IsPrintableASCII(text) {
			text = compose.Phrase(name+" "+address) + " :;"
		}
		list = append(list, text)
	}
	return []byte(compose.Field(f.Name, strings.Join(list, ", ")))
}

func fieldInASCII(f mime.Field) ([]byte, error) {
	if plaintext.IsASCII(f.Raw) {
		return f.Raw, nil
	}
	switch name := strings.ToLower(f.Name); strings.TrimPrefix(name, "resent-") {
	case "from", "sender", "reply-to", "to", "cc", "bcc", "errors-to", "return-receipt-to", "disposition-notification-to", "mail-followup-to", "mail-reply-to":
		return addressesInASCII(f)
	case "content-type", "content-disposition":
		return parametersInASCII(f)
	case "", "message-id", "in-reply-to", "references", "content-id", "received", "return-path", "dkim-signature", "authentication-results",
		"arc-seal", "arc-message-signature", "arc-authentication-results":
		return escaped(f.Raw), nil
	}
	return []byte(compose.Text(f.Name, mime.DecodeHeader(f.Value()))), nil
}

// escaped is a field for programs, with bytes above 127 as they stand in quoted-printable. What was equal stays so: answers still find the message that they
// are to, by its Message-ID.
func escaped(raw []byte) []byte {
	var out []byte
	for _, c := range raw {
		if c < 0x80 {
			out = append(out, c)
		} else {
			out = fmt.Appendf(out, "=%02X", c)
		}
	}
	return out
}

// addressesInASCII writes a field of addresses anew (RFC 5322 §3.4).
func addressesInASCII(f mime.Field) ([]byte, error) {
	list := mime.ParseAddressList(f.Value())
	if len(list) >= mime.MaxAddresses {
		return nil, fmt.Errorf("%w: the %s header field has too many addresses", errConvert, f.Name)
	}
	var w strings.Builder
	first := true // of the list, or of a group
	for _, a := range list {
		if !first && a.Kind != mime.GroupEnd {
			w.WriteString(",")
		}
		first = a.Kind == mime.GroupStart
		switch a.Kind {
		case mime.GroupStart:
			w.WriteString(" " + compose.Phrase(mime.DecodeHeader(a.Mailbox)) + " :") // RFC 2047 §5: a space follows an encoded word
		case mime.GroupEnd:
			w.WriteString(";")
		default:
			text, ok := mailboxInASCII(a)
			if !ok {
				return nil, &utf8Error{f.Name}
			}
			w.WriteString(" " + text)
		}
	}
	return []byte(cmp.Or(compose.Field(f.Name, w.String()), f.Name+":\r\n")), nil
}

// mailboxInASCII returns an address with its name, or false if it has no form in ASCII.
func mailboxInASCII(a mime.Address) (string, bool) {
	if a.Host == "" { // words without an address
		return compose.Phrase(mime.DecodeHeader(a.Name + " " + a.Mailbox)), true
	}
	text := smtp.Quote(a.Mailbox) + "@" + a.Host
	if read, err := smtp.ParseAddress(text); err == nil {
		text = read.Wire(false)
	}
	return compose.Mailbox(mime.DecodeHeader(a.Name), text), plaintext.IsPrintableASCII(text)
}

// parametersInASCII writes a field with parameters anew (RFC 2045 §5.1, RFC 2183 §2).
func parametersInASCII(f mime.Field) ([]byte, error) {
	value, params := mime.ParseValue(f.Value())
	unreadable := fmt.Errorf("%w: the %s header field is malformed", errConvert, f.Name)
	if !plaintext.IsPrintableASCII(value) {
		return nil, unreadable
	}
	var w strings.Builder
	w.WriteString(value)
	for _, p := range params {
		switch {
		case plaintext.IsPrintableASCII(p.Name + p.Value):
			w.WriteString("; " + p.Name + "=" + plaintext.Quote(p.Value))
		case p.Name == "boundary" || !plaintext.IsPrintableASCII(p.Name): // it must be the same where the parts begin
			return nil, unreadable
		default:
			w.WriteString(compose.Param(p.Name, p.Value))
		}
	}
	return []byte(cmp.Or(compose.Field(f.Name, w.String()), f.Name+":\r\n")), nil
}
