package compose

import (
	"slices"
	"strings"

	"golang.org/x/net/idna"

	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/internal/plaintext"
)

// Phrase returns a display name in quotes or as encoded words, or "" if the name is blank.
func Phrase(name string) string {
	if name = strings.TrimSpace(oneLine(name)); name == "" || NeedsEncoding(name) || len(name) > maxQuotedBytes {
		return Encode(name)
	}
	return plaintext.Quote(name)
}

// Mailbox returns an address in angle brackets after its display name, which may be empty. The
// local part must already have any quotes that it needs. The domain is converted to ASCII if that
// spares the message SMTPUTF8.
func Mailbox(name, address string) string {
	if i := strings.LastIndexByte(address, '@') + 1; !plaintext.IsASCII(address) && plaintext.IsASCII(address[:i]) {
		if domain, err := idna.Lookup.ToASCII(address[i:]); err == nil {
			address = address[:i] + domain
		}
	}
	return strings.TrimSpace(Phrase(name) + " <" + address + ">")
}

// Addresses returns a field with addresses that have no display names, or "" if there are none.
func Addresses(name string, addresses ...string) string {
	list := make([]string, len(addresses))
	for i, a := range addresses {
		list[i] = Mailbox("", a)
	}
	return Field(name, strings.Join(list, ", "))
}

// MessageID returns the Message-ID field for an identifier without angle brackets.
func MessageID(id string) string { return Addresses("Message-ID", id) }

const (
	atom          = "[-A-Za-z0-9!#$%&'*+/=?^_`{|}~]+"
	dotAtom       = atom + `(\.` + atom + `)*`
	maxReferences = 20
)

var messageID = lazy.Regexp(`<` + dotAtom + `@(` + dotAtom + `|\[[!-Z^-~]*\])>`)

// InReplyTo returns the fields that put an answer into a thread (RFC 5322 §3.6.4), given the values
// of the original's Message-ID and References. It omits invalid identifiers, and the middle of a
// long thread.
func InReplyTo(id, references string) string {
	valid := func(value string) []string {
		return slices.DeleteFunc(messageID().FindAllString(value, -1), func(id string) bool { return len(id) >= MaxLineBytes })
	}
	parent, thread := valid(id), valid(references)
	if len(parent) == 0 {
		return ""
	}
	if extra := len(thread) - maxReferences; extra > 0 {
		thread = slices.Delete(thread, 1, 1+extra)
	}
	return Field("In-Reply-To", parent[0]) + Field("References", strings.Join(append(thread, parent[0]), " "))
}
