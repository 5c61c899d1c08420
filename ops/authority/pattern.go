package authority

import (
	"strings"
	"unicode"

	"github.com/quorumail/quorumail/ops/admin"
)

const wildcards = "*?"

// addressPattern matches at least the addresses that a text with wildcards can stand for.
type addressPattern struct {
	prefix string // of the address
	suffix string // of "@" and the domain
}

// newAddressPattern keeps only the parts of the text that have one spelling. It drops the end of
// the local part too, because a wildcard can contain the separator of plus addresses.
func newAddressPattern(text string) addressPattern {
	text = strings.ToLower(text)
	ambiguous := func(r rune) bool { return r > unicode.MaxASCII || strings.ContainsRune(wildcards+`"`, r) }
	p := addressPattern{prefix: text, suffix: text[strings.LastIndexAny(text, wildcards)+1:]}
	if i := strings.IndexFunc(text, ambiguous); i >= 0 {
		p.prefix = text[:i]
	}
	if i := strings.IndexByte(p.prefix, '@'); i >= 0 {
		p.prefix = p.prefix[:i+1]
	}
	if i := strings.LastIndexByte(p.suffix, '@'); i >= 0 {
		p.suffix = "@" + admin.DomainOf(p.suffix[i+1:])
	} else if strings.ContainsFunc(p.suffix, ambiguous) || strings.Contains(p.suffix, "xn--") {
		p.suffix = ""
	}
	return p
}

// matches takes a canonical address, or a domain, which matches if one of its addresses can.
func (p addressPattern) matches(name string) bool {
	if !strings.Contains(name, "@") {
		return strings.HasSuffix("@"+name, p.suffix)
	}
	return strings.HasPrefix(name, p.prefix) && strings.HasSuffix(name, p.suffix)
}
