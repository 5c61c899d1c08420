package sieve

import (
	"net/mail"
	"slices"
	"strings"
	"unicode"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/smtp"
)

// RFC 5228 §2.7.4, RFC 5233 §4
var addressPartTags = []parameter{
	{name: ":all", group: "part"}, {name: ":localpart", group: "part"}, {name: ":domain", group: "part"},
	{name: ":user", group: "part", needs: "subaddress"}, {name: ":detail", group: "part", needs: "subaddress"},
}

// RFC 5228 §5.1
var addressTest = &definition{
	tags:       slices.Concat(matchTags, addressPartTags, indexTags, mimeTags),
	positional: []parameter{{name: headerNames.name, takes: aList, valid: mayHoldAddresses}, keyList},
	check:      checkIndex,
	holds: func(r *run, n *node) bool {
		return r.matchFields(n, func(f field) []string { return r.addressParts(n, f.Value()) })
	},
}

// mayHoldAddresses refuses only fields that are known to hold none: programs keep inventing ones that do.
func mayHoldAddresses(name string) error {
	if containsFold([]string{"subject", "date", "received", "comments", "keywords", "content-type", "mime-version"}, name) {
		return i18n.Errorf(nil, "sieve.not-address-field", "%s does not contain addresses: use the header test", name)
	}
	return nil
}

// RFC 5228 §5.4
var envelopeTest = &definition{
	needs:      "envelope",
	tags:       slices.Concat(matchTags, addressPartTags),
	positional: []parameter{{name: "the envelope parts", takes: aList, valid: oneOf("from", "to")}, keyList},
	holds: func(r *run, n *node) bool {
		var texts []string
		for _, part := range n.list("the envelope parts") {
			address := r.in.To
			if strings.EqualFold(part, "from") {
				address = r.in.From
			}
			if address == "" && !n.has(":count") { // the null path is the empty string, whatever part of it is asked for
				texts = append(texts, "")
			} else if r.spendOn(address) {
				texts = append(texts, r.addressParts(n, address)...)
			}
		}
		return r.match(n, texts...)
	},
}

// addressParts returns the part that a test asks for of each address in a list that has it.
func (r *run) addressParts(n *node, list string) (texts []string) {
	part := n.chosen("part")
	whole := part == "" || part == ":all"
	for _, a := range mime.ParseAddressList(list) {
		separator := strings.IndexAny(a.Mailbox, r.in.Separators)
		switch {
		case !r.spend(1, workPerStep/2) || a.Kind != mime.Mailbox:
		case a.Host == "" && whole:
			texts = append(texts, a.Mailbox)
		case a.Host == "": // RFC 5228 §2.7.4: what is no address has no parts
		case whole:
			texts = append(texts, smtp.Quote(a.Mailbox)+"@"+a.Host)
		case part == ":domain":
			texts = append(texts, a.Host)
		case part == ":localpart" || part == ":user" && separator < 0:
			texts = append(texts, a.Mailbox)
		case part == ":user":
			texts = append(texts, a.Mailbox[:separator])
		case separator >= 0:
			texts = append(texts, a.Mailbox[separator+1:])
		}
	}
	return texts
}

// spacedDomain finds blanks that RFC 5322 §3.4.1 allows and net/mail does not.
var spacedDomain = lazy.Regexp(` *@ *([^@" >]+) *(>?) *$`)

// parseAddress reads one address to or from which mail is to be sent (RFC 5228 §2.4.2.3), and returns it without its name.
func parseAddress(s string) (string, error) {
	if len(s) <= maxSubjectBytes && !strings.ContainsFunc(s, unicode.IsControl) {
		if named, err := mail.ParseAddress(spacedDomain().ReplaceAllString(s, "@$1$2")); err == nil {
			at := strings.LastIndexByte(named.Address, '@')
			address := smtp.Quote(named.Address[:at]) + named.Address[at:]
			if _, err := smtp.ParseAddress(address); err == nil {
				return address, nil
			}
		}
	}
	return "", i18n.Errorf(nil, "sieve.invalid-address", "%.100q is not a valid email address", s)
}
