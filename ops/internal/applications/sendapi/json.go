package sendapi

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"net/mail"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/quorumail/quorumail/protocol/jmap/email"
	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/protocol/textfile"
)

// maxJSONValues keeps a request of tiny values from taking many times its size in memory.
const maxJSONValues = 10_000

// value is undecoded JSON. Unlike json.RawMessage it points into the input of json.Unmarshal, so
// attachments are not copied at each level.
type value []byte

// UnmarshalJSON implements json.Unmarshaler. It treats null as absent.
func (v *value) UnmarshalJSON(raw []byte) error {
	if string(raw) != "null" {
		*v = raw
	}
	return nil
}

// checkJSON returns a request body as valid JSON in UTF-8.
func checkJSON(raw []byte) (v value, err error) {
	raw = bytes.TrimPrefix(raw, []byte("\ufeff"))
	if !utf8.Valid(raw) { // package json would silently replace the characters
		if raw, err = textfile.Decode(raw); err != nil {
			return nil, invalid("", "the request body is not UTF-8: %v", err)
		}
	}
	if err := json.Unmarshal(raw, &v); err != nil {
		return nil, invalid("", "the request body is not valid JSON: %v", err)
	}
	if !bytes.HasPrefix(v, []byte("{")) || membudget.MeasureJSON(v).Values > maxJSONValues {
		return nil, invalid("", "the request body must be a JSON object with at most %d values", maxJSONValues)
	}
	return v, nil
}

// parser reads the fields of a JSON request, and keeps the first error.
type parser struct{ err error }

func (p *parser) fail(field, format string, args ...any) {
	if p.err == nil {
		p.err = invalid(field, format, args...)
	}
}

// decode leaves into unchanged if the field is absent.
func (p *parser) decode(field string, v value, into any, want string) {
	if v != nil && p.err == nil && json.Unmarshal(v, into) != nil {
		p.fail(field, "must be %s", want)
	}
}

// object reads an object that may have only the known fields.
func (p *parser) object(field string, v value, known ...string) (o map[string]value) {
	p.decode(field, v, &o, "an object")
	for _, name := range slices.Sorted(maps.Keys(o)) {
		if !slices.Contains(known, name) {
			p.fail(strings.TrimPrefix(field+"."+name, "."), "unknown field; the fields are %s", strings.Join(known, ", "))
		}
	}
	return o
}

// maxLineBytes bounds a string that goes into the header.
const maxLineBytes = 64 << 10

// line reads a string that goes into the header.
func (p *parser) line(field string, v value) (s string) {
	if len(v) > maxLineBytes {
		p.fail(field, "exceeds %d bytes", maxLineBytes)
	}
	p.decode(field, v, &s, "a string")
	if strings.ContainsFunc(s, func(r rune) bool { return r != '\t' && unicode.IsControl(r) }) {
		p.fail(field, "must not contain line breaks or control characters")
	}
	return strings.TrimSpace(s)
}

// addresses reads an address or a list of addresses.
func (p *parser) addresses(field string, v value) (list []email.Address) {
	if v == nil || string(v) == `""` {
		return nil
	}
	if v[0] != '[' {
		return []email.Address{p.address(field, v)}
	}
	var items []value
	p.decode(field, v, &items, "a list of addresses")
	for i, item := range items {
		list = append(list, p.address(fmt.Sprintf("%s[%d]", field, i), item))
	}
	return list
}

// address reads "an@example.org", "An <an@example.org>" or an object with name and email. A string
// is never more than one address, so that text from a web form cannot add recipients.
func (p *parser) address(field string, v value) (a email.Address) {
	if bytes.HasPrefix(v, []byte("{")) {
		o := p.object(field, v, "name", "email")
		a = email.Address{Name: new(p.line(field+".name", o["name"])), Email: p.line(field+".email", o["email"])}
	} else {
		text := p.line(field, v)
		parsed, err := mail.ParseAddress(text)
		if err != nil {
			p.fail(field, "%.254q is not one valid email address; use a list for several addresses, and an object with name and email for a name with punctuation", text)
			return a
		}
		a = emailAddress(parsed)
	}
	if p.err == nil {
		_, p.err = parseAddress(field, a.Email)
	}
	return a
}

// emailAddress restores the quotes that package mail removes from a local part.
func emailAddress(a *mail.Address) email.Address {
	at := strings.LastIndexByte(a.Address, '@')
	return email.Address{Name: &a.Name, Email: smtp.Quote(a.Address[:at]) + a.Address[at:]}
}
