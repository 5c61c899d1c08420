package remote

import (
	"fmt"
	"strings"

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
	w := newField(f.Name)
	w.words(mime.DecodeHeader(f.Value()))
	return w.finishField(), nil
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
	w := newField(f.Name)
	first := true // of the list, or of a group
	for _, a := range list {
		if !first && a.Kind != mime.GroupEnd {
			w.add(",")
		}
		first = a.Kind == mime.GroupStart
		switch a.Kind {
		case mime.GroupStart:
			w.phrase(a.Mailbox)
			w.add(":")
		case mime.GroupEnd:
			w.add(";")
		default:
			if !w.mailbox(a) {
				return nil, &utf8Error{f.Name}
			}
		}
	}
	return w.finishField(), nil
}

// phrase writes a display name.
func (f *fieldWriter) phrase(name string) {
	switch name = mime.DecodeHeader(name); {
	case name == "":
	case plaintext.IsPrintableASCII(name):
		f.ascii(plaintext.Quote(name))
	default:
		f.words(name)
	}
}

// mailbox writes an address with its name; false: it has no form in ASCII.
func (f *fieldWriter) mailbox(a mime.Address) bool {
	if a.Host == "" { // words without an address
		f.phrase(strings.TrimSpace(a.Name + " " + a.Mailbox))
		return true
	}
	text := smtp.Quote(a.Mailbox) + "@" + a.Host
	if read, err := smtp.ParseAddress(text); err == nil {
		text = read.Wire(false)
	}
	if !plaintext.IsPrintableASCII(text) {
		return false
	}
	f.phrase(a.Name)
	f.ascii("<" + text + ">")
	return true
}

// parametersInASCII writes a field with parameters anew (RFC 2045 §5.1, RFC 2183 §2).
func parametersInASCII(f mime.Field) ([]byte, error) {
	value, params := mime.ParseValue(f.Value())
	unreadable := fmt.Errorf("%w: the %s header field is malformed", errConvert, f.Name)
	if !plaintext.IsPrintableASCII(value) {
		return nil, unreadable
	}
	w := newField(f.Name)
	w.ascii(value)
	for _, p := range params {
		w.add(";")
		switch {
		case plaintext.IsPrintableASCII(p.Name + p.Value):
			w.ascii(p.Name + "=" + plaintext.Quote(p.Value))
		case p.Name == "boundary" || !plaintext.IsPrintableASCII(p.Name): // it must be the same where the parts begin
			return nil, unreadable
		default:
			w.extended(p)
		}
	}
	return w.finishField(), nil
}

// extended writes a parameter beyond ASCII, in pieces if it is long (RFC 2231 §3, §4).
func (f *fieldWriter) extended(p mime.Param) {
	const piece = 20 // characters, or rather bytes: each may take three
	if len(p.Value) <= piece {
		f.ascii(p.Name + "*=utf-8''" + percent(p.Value))
		return
	}
	charset := "utf-8''"
	for i, rest := 0, p.Value; rest != ""; i++ {
		n := len(plaintext.Truncate(rest, piece))
		if i > 0 {
			f.add(";")
		}
		f.ascii(fmt.Sprintf("%s*%d*=%s%s", p.Name, i, charset, percent(rest[:n])))
		charset, rest = "", rest[n:]
	}
}

// percent writes all but letters, digits and what is harmless in names as RFC 2231 §4.1 has it.
func percent(s string) string {
	var b strings.Builder
	for _, c := range []byte(s) {
		if c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || c == '.' || c == '-' || c == '_' {
			b.WriteByte(c)
		} else {
			fmt.Fprintf(&b, "%%%02X", c)
		}
	}
	return b.String()
}
