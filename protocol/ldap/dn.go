package ldap

import (
	"strings"

	goldap "github.com/go-ldap/ldap/v3"

	"github.com/quorumail/quorumail/internal/lazy"
)

// DN is a distinguished name, the entry's own part first. The root's is empty.
type DN []RDN

// RDN is one part of a DN. Its type is in lower case.
type RDN struct{ Type, Value string }

const maxDNBytes = 2048

var (
	attributeType = lazy.Regexp(`^[A-Za-z0-9.-]+$`)
	// encodedValue finds values in BER (RFC 4514 §2.4), which would be decoded without our limits.
	encodedValue = lazy.Regexp(`(^|[,;+])[^=]*=\s*#`)
)

// ParseDN reads a name (RFC 4514 §3), with blanks around its separators or without. Parts with several values, and values in BER, are refused: no entry of
// ours has them. Errors are a *Result.
func ParseDN(s string) (DN, error) {
	invalid := Refuse(InvalidDNSyntax, "%.100q is not a valid DN, such as dc=example,dc=org", s)
	if len(s) > maxDNBytes || encodedValue().MatchString(s) {
		return nil, invalid
	}
	parsed, err := goldap.ParseDN(s)
	if err != nil {
		return nil, invalid
	}
	var dn DN
	for _, rdn := range parsed.RDNs {
		if len(rdn.Attributes) != 1 || !attributeType().MatchString(rdn.Attributes[0].Type) {
			return nil, invalid
		}
		dn = append(dn, RDN{strings.ToLower(rdn.Attributes[0].Type), rdn.Attributes[0].Value})
	}
	return dn, nil
}

// Child is the name of an entry right below.
func (dn DN) Child(attribute, value string) DN { return append(DN{{attribute, value}}, dn...) }

// String writes the name as RFC 4514 §2 says.
func (dn DN) String() string {
	parts := make([]string, len(dn))
	for i, rdn := range dn {
		parts[i] = rdn.String()
	}
	return strings.Join(parts, ",")
}

// String writes the part with its value escaped.
func (r RDN) String() string { return r.Type + "=" + goldap.EscapeDN(r.Value) }
