package origin

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/plaintext"
	"github.com/quorumail/quorumail/queue/filter"
)

// field is the Authentication-Results field (RFC 8601 §2.2), a method a line.
func (f *Findings) field(hostname string, m *filter.Message) string {
	var b strings.Builder
	fmt.Fprintf(&b, "Authentication-Results: %s", hostname)
	line := func(method, value string, properties ...string) {
		b.WriteString(";\r\n\t" + method + "=" + value)
		for i := 0; i+1 < len(properties); i += 2 {
			if properties[i+1] != "" {
				b.WriteString(" " + properties[i] + "=" + valueText(properties[i+1]))
			}
		}
	}
	name := "smtp.mailfrom"
	if m.From.Domain == "" {
		name = "smtp.helo"
	}
	line("spf", f.SPF.Value, name, f.ForSPF)
	for _, r := range f.DKIM {
		line("dkim", r.Value, "reason", r.Reason, "header.d", r.Domain, "header.s", r.Selector)
	}
	if len(f.DKIM) == 0 {
		line("dkim", "none")
	}
	if f.ARC.Value != "" {
		line("arc", f.ARC.Value, "reason", f.ARC.Reason)
	}
	line("dmarc", f.DMARC.Value, "reason", f.remark(), "header.from", f.Author)
	line("iprev", f.IPRev.Value, "policy.iprev", m.Client.Unmap().String())
	b.WriteString("\r\n")
	return b.String()
}

// valueText is a value of the field: as it is where that is a token, else quoted. Others chose it.
func valueText(s string) string {
	s = plaintext.ToPrintableASCII(s[:min(len(s), 255)])
	if strings.Trim(s, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._+") == "" {
		return s
	}
	return plaintext.Quote(s)
}

// note is the findings in the message's trace.
func (f *Findings) note() string {
	dkim := "none"
	for _, r := range f.DKIM {
		if dkim == "none" || r.Value == "pass" {
			dkim = r.Value
		}
	}
	note := "from " + cmp.Or(f.Author, "an unknown domain") + ": spf " + f.SPF.Value + ", dkim " + dkim + ", dmarc " + f.DMARC.Value
	if remark := f.remark(); remark != "" {
		note += " (" + remark + ")"
	}
	return note
}

// Parts of remarks that Outcome looks for in stored messages, so they must not change.
const (
	sealedRemark = "sealed by trusted forwarder "
	policyRemark = " is "
)

// remark is what a person needs to know besides DMARC's result; "": nothing.
func (f *Findings) remark() string {
	switch {
	case f.Forwarder != "":
		return sealedRemark + f.Forwarder
	case f.DMARC.Value == "permerror":
		return f.Unclear
	case f.Impostor:
		return "unauthenticated use of a local domain"
	case f.DMARC.Value == "fail":
		return "the policy of " + f.DMARC.Domain + policyRemark + string(f.DMARC.Policy)
	}
	return ""
}

// clauses splits the value of an Authentication-Results field at its semicolons, and each part into words, in lower case. Comments, which nest, and quotes
// are taken away (RFC 8601 §2.2). The first word of all says who speaks.
func clauses(value string) [][]string {
	all, word := [][]string{nil}, []byte{}
	endWord := func() {
		if len(word) > 0 {
			all[len(all)-1], word = append(all[len(all)-1], strings.ToLower(string(word))), word[:0]
		}
	}
	depth, quoted, escaped := 0, false, false
	for _, c := range []byte(value) {
		switch {
		case escaped || quoted && c != '"' && c != '\\':
			if escaped = false; depth == 0 {
				word = append(word, c)
			}
		case c == '\\':
			escaped = true
		case c == '(':
			endWord()
			depth++
		case c == ')' && depth > 0:
			depth--
		case depth > 0:
		case c == '"':
			quoted = !quoted
		case c == ';':
			endWord()
			all = append(all, nil)
		case c <= ' ':
			endWord()
		default:
			word = append(word, c)
		}
	}
	endWord()
	return all
}

// Says tells whether the value of an Authentication-Results field has a result, such as "dmarc=pass".
func Says(value, result string) bool {
	return slices.ContainsFunc(clauses(value), func(words []string) bool { return len(words) > 0 && words[0] == result })
}

// proofs are the results that prove a domain, each with the property that names it or an address at it.
var proofs = []string{"dmarc=pass header.from", "dkim=pass header.d", "dkim=pass header.i", "spf=pass smtp.mailfrom"}

// proves tells whether the value of an Authentication-Results field says that a message is from a domain.
func proves(value, domain string) bool {
	for _, words := range clauses(value) {
		for _, word := range words {
			property, named, _ := strings.Cut(word, "=")
			if named[strings.LastIndexByte(named, '@')+1:] == domain && slices.Contains(proofs, words[0]+" "+property) {
				return true
			}
		}
	}
	return false
}

// Outcome is one method's part of an Authentication-Results field, in lower case.
type Outcome struct {
	Method, Value string            // such as "dkim" and "pass"
	Properties    map[string]string // such as "header.d" and "reason"
}

// ParseResults returns the outcomes in the value of an Authentication-Results field, in their order.
func ParseResults(value string) (outcomes []Outcome) {
	for _, words := range clauses(value)[1:] {
		if len(words) == 0 {
			continue
		}
		o := Outcome{Properties: map[string]string{}}
		o.Method, o.Value, _ = strings.Cut(words[0], "=")
		for _, word := range words[1:] {
			name, value, _ := strings.Cut(word, "=")
			o.Properties[name] = value
		}
		outcomes = append(outcomes, o)
	}
	return outcomes
}

// Forwarded reports whether a DMARC outcome of this site says that a trusted forwarder vouched for the message.
func (o Outcome) Forwarded() bool { return strings.HasPrefix(o.Properties["reason"], sealedRemark) }

// Tolerated reports whether a DMARC outcome of this site says that the domain's policy is "none".
func (o Outcome) Tolerated() bool {
	return strings.HasSuffix(o.Properties["reason"], policyRemark+"none")
}
