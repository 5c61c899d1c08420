package email

import (
	"bytes"
	"strings"
	"time"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/smtp"
)

// Address is an EmailAddress (RFC 8621 §4.1.2.3). Email is what the field says, which need not be a valid address.
type Address struct {
	Name  *string `json:"name"`
	Email string  `json:"email"`
}

// Group is an EmailAddressGroup (RFC 8621 §4.1.2.4). Addresses outside of any group stand in one without a name.
type Group struct {
	Name      *string   `json:"name"`
	Addresses []Address `json:"addresses"`
}

// rawField is an EmailHeader (RFC 8621 §4.1.3).
type rawField struct {
	Name  string `json:"name"`
	Value string `json:"value"`
}

// allowance counts the header fields that are given out of one message. Each of thousands of parts can have a long header, and each field can be asked
// for in a hundred spellings.
type allowance struct{ spentBytes int }

const (
	allowanceBytes = 2 << 20
	bytesPerField  = 32 // what even an empty one takes
)

// admits tells whether a field still fits. One that does not is left out, as those behind mime.MaxSearchedHeaderBytes are.
func (a *allowance) admits(f mime.Field) bool {
	spent := a.spentBytes + bytesPerField + len(f.Raw)
	if spent > allowanceBytes {
		return false
	}
	a.spentBytes = spent
	return true
}

// read is the property's value in a header.
func (p headerProperty) read(h mime.Header, a *allowance) any {
	if !p.all {
		for i := len(h) - 1; i >= 0; i-- {
			if strings.EqualFold(h[i].Name, p.field) {
				if !a.admits(h[i]) {
					break
				}
				return p.form.read(h[i])
			}
		}
		return nil
	}
	values := []any{}
	for _, f := range h {
		if strings.EqualFold(f.Name, p.field) && a.admits(f) {
			values = append(values, p.form.read(f))
		}
	}
	return values
}

func (as form) read(f mime.Field) any {
	switch as {
	case asText:
		return cleanText(mime.DecodeHeader(f.Value()))
	case asAddresses:
		return Addresses(f.Value())
	case asGroups:
		return groups(f.Value())
	case asMessageIDs:
		return messageIDs(f.Value())
	case asDate:
		return date(f.Value())
	case asURLs:
		return urls(f.Value())
	}
	return rawValue(f)
}

func rawFields(h mime.Header, a *allowance) []rawField {
	list := []rawField{}
	for _, f := range h {
		if f.Name != "" && a.admits(f) {
			list = append(list, rawField{f.Name, rawValue(f)})
		}
	}
	return list
}

// rawValue is all between the colon and the last line end, without NULs (RFC 8621 §4.1.2.1).
func rawValue(f mime.Field) string {
	_, value, _ := bytes.Cut(f.Raw, []byte(":"))
	s := strings.TrimSuffix(strings.TrimSuffix(string(value), "\n"), "\r")
	return strings.ToValidUTF8(strings.ReplaceAll(s, "\x00", ""), "\uFFFD")
}

// cleanText drops control characters and composes letters with their marks (RFC 8621 §4.1.2.2).
func cleanText(s string) string {
	return norm.NFC.String(strings.Map(func(r rune) rune {
		switch {
		case r == '\t':
			return ' '
		case unicode.IsControl(r):
			return -1
		}
		return r
	}, s))
}

// Addresses reads the unfolded value of an address field, without regard to groups. The list is never nil.
func Addresses(value string) []Address {
	parsed := mime.ParseAddressList(value)
	list := make([]Address, 0, len(parsed))
	for _, a := range parsed {
		if a.Kind == mime.Mailbox {
			list = append(list, address(a))
		}
	}
	return list
}

// FirstAddress returns the first of Addresses, without decoding the others.
func FirstAddress(value string) (first Address, ok bool) {
	for _, a := range mime.ParseAddressList(value) {
		if a.Kind == mime.Mailbox {
			return address(a), true
		}
	}
	return first, false
}

func address(a mime.Address) Address {
	if a.Host == "" {
		return Address{Name: displayName(a.Name), Email: mime.DecodeHeader(a.Mailbox)}
	}
	return Address{Name: displayName(a.Name), Email: smtp.Quote(a.Mailbox) + "@" + a.Host}
}

func displayName(encoded string) *string {
	return orNull(strings.TrimSpace(cleanText(mime.DecodeHeader(encoded))))
}

func orNull(s string) *string {
	if s == "" {
		return nil
	}
	return &s
}

func groups(value string) []Group {
	list, open := []Group{}, false
	for _, a := range mime.ParseAddressList(value) {
		switch a.Kind {
		case mime.GroupStart:
			list = append(list, Group{Name: displayName(a.Mailbox), Addresses: []Address{}})
		case mime.Mailbox:
			if !open {
				list = append(list, Group{})
			}
			last := &list[len(list)-1]
			last.Addresses = append(last.Addresses, address(a))
		}
		open = a.Kind != mime.GroupEnd
	}
	return list
}

// messageIDs leaves out what a draft would be refused for: clients copy these into their answers, and a broken message must not prevent one.
func messageIDs(value string) (ids []string) {
	for _, id := range mime.ParseMessageIDs(value) {
		id = strings.ToValidUTF8(id[strings.LastIndexByte(id, '<')+1:], "")
		if _, err := bracket(id); err == nil && len(id) <= maxParameterBytes && !strings.ContainsFunc(id, unicode.IsControl) {
			ids = append(ids, id)
		}
	}
	return ids
}

// date keeps the zone of the field. It is null for what RFC 3339 cannot say.
func date(value string) *string {
	t, err := mime.ParseDate(value)
	if err != nil {
		return nil
	}
	text, err := t.Truncate(time.Second).MarshalText()
	if err != nil {
		return nil
	}
	return orNull(string(text))
}

// urls reads what stands in angle brackets outside of comments (RFC 2369 §2).
func urls(value string) []string {
	var list []string
	for i, depth := 0, 0; i < len(value); i++ {
		switch c := value[i]; {
		case c == '\\':
			i++
		case c == '(':
			depth++
		case c == ')' && depth > 0:
			depth--
		case c == '<' && depth == 0:
			url, _, closed := strings.Cut(value[i+1:], ">")
			if !closed {
				return list
			}
			i += len(url) + 1
			if url = strings.ReplaceAll(url, " ", ""); url != "" {
				list = append(list, url)
			}
		}
	}
	return list
}
