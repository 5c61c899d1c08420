package filter

import (
	"strings"
	"unicode/utf8"

	"github.com/quorumail/quorumail/internal/i18n"
)

// Condition is one thing that a rule looks at. The package comment has the patterns.
type Condition struct {
	// Field is one of the fields, not FieldAll.
	Field string
	// Header names the header field that a condition about FieldHeader looks at, * for any; "" with other fields.
	Header string
	// Pattern is what must be found.
	Pattern string
}

// Limits on rules with several conditions.
const (
	// MaxConditions bounds the conditions of one rule.
	MaxConditions = 8
	// MaxAllBytes bounds the pattern of a rule about FieldAll.
	MaxAllBytes = 1000
)

// and stands between the conditions in the pattern of a rule about FieldAll. No pattern in there has two blanks in a row.
const and = "  and "

// JoinConditions makes what a rule looks at of its conditions: those of one condition by itself, or FieldAll with a pattern that has all of them,
// such as "sender *@example.org  and header:X-Mailer bulk". A program that does not know FieldAll refuses such a rule, and never takes a part for all of it.
func JoinConditions(list []Condition) Condition {
	if len(list) == 1 {
		return list[0]
	}
	texts := make([]string, 0, len(list))
	for _, c := range list {
		field := c.Field
		if c.Header != "" {
			field += ":" + c.Header
		}
		// White space of any kind is a blank to keywords, and a mistake in addresses.
		texts = append(texts, field+" "+strings.Join(strings.FieldsFunc(c.Pattern, isBlank), " "))
	}
	return Condition{Field: FieldAll, Pattern: strings.Join(texts, and)}
}

// Conditions are the things that the rule looks at, all of which must be found.
func (r Rule) Conditions() []Condition {
	if r.Field != FieldAll {
		return []Condition{{r.Field, r.Header, r.Pattern}}
	}
	var list []Condition
	for text := range strings.SplitSeq(r.Pattern, and) {
		field, pattern, _ := strings.Cut(text, " ")
		field, header, _ := strings.Cut(field, ":")
		list = append(list, Condition{field, header, pattern})
	}
	return list
}

// condition is a Condition ready to be looked for.
type condition struct {
	Condition
	match  func(*envelope) (excerpt string, ok bool) // of conditions about the envelope; nil for those about the content
	from   addressPattern                            // of conditions about FieldFrom
	header string                                    // of conditions about header fields: the name in lower case, * for any
	exists bool                                      // the field need only be there
	legacy bool                                      // see Rule.Legacy
}

// setConditions prepares what the rule looks at.
func setConditions(c *compiled) error {
	list := c.Conditions()
	switch {
	case c.Field != FieldAll:
	case c.Header != "":
		return i18n.Errorf(nil, "policyrule.header-with-conditions", "the header %q must be given in a condition, because the rule has several conditions", c.Header)
	case len(c.Pattern) > MaxAllBytes:
		return i18n.Errorf(nil, "policyrule.conditions-length", "the conditions have %d bytes in total, the limit is %d", len(c.Pattern), MaxAllBytes)
	case len(list) > MaxConditions:
		return i18n.Errorf(nil, "policyrule.conditions", "the rule has %d conditions, the limit is %d", len(list), MaxConditions)
	}
	for _, one := range list {
		n := &condition{Condition: one, legacy: c.Legacy}
		if err := checkPattern(one.Pattern); err != nil {
			return err
		}
		if err := n.setField(); err != nil {
			return err
		}
		c.conditions = append(c.conditions, n)
	}
	return nil
}

func checkPattern(pattern string) error {
	switch {
	case strings.TrimSpace(pattern) == "":
		return i18n.Errorf(nil, "policyrule.no-pattern", "a pattern is required")
	case len(pattern) > MaxPatternBytes:
		return i18n.Errorf(nil, "policyrule.pattern-length", "the pattern has %d bytes, the limit is %d", len(pattern), MaxPatternBytes)
	case !utf8.ValidString(pattern):
		return i18n.Errorf(nil, "policyrule.pattern-encoding", "the pattern is not UTF-8")
	}
	return nil
}

// setField prepares what does not look at keywords; those are compiled together, see newDictionary.
func (c *condition) setField() (err error) {
	if c.Header != "" && c.Field != FieldHeader {
		return i18n.Errorf(nil, "policyrule.header-unused", "the header %q is given, but the rule matches on %q", c.Header, c.Field)
	}
	switch c.Field {
	case FieldClient:
		c.match, err = clientMatch(c.Pattern)
	case FieldSender, FieldRecipient:
		c.match, err = addressMatch(c.Field, c.Pattern)
	case FieldFrom:
		c.from, err = parseAddressPattern(c.Pattern)
	case FieldSubject:
		c.header = "subject"
	case FieldHeader:
		err = c.setHeader()
	case FieldBody, FieldAttachment:
	default:
		err = i18n.Errorf(nil, "policyrule.field", "unknown field %q: use client, sender, recipient, from, subject, header, body or attachment", c.Field)
	}
	return err
}

// setHeader: RFC 5322 §2.2, a field's name is printable ASCII without a colon.
func (c *condition) setHeader() error {
	if c.Header == "" {
		return i18n.Errorf(nil, "policyrule.no-header", "a header rule needs a header name, or * for any header")
	}
	for i := range len(c.Header) {
		if c.Header[i] <= ' ' || c.Header[i] > '~' || c.Header[i] == ':' {
			return i18n.Errorf(nil, "policyrule.header-name", "%q is not a valid header name", c.Header)
		}
	}
	c.header, c.exists = strings.ToLower(c.Header), strings.TrimSpace(c.Pattern) == "*"
	return nil
}

// needsContent tells whether the condition looks inside the message.
func (c *condition) needsContent() bool { return c.match == nil }

// hasKeyword tells whether the pattern is a keyword.
func (c *condition) hasKeyword() bool {
	switch c.Field {
	case FieldSubject, FieldHeader, FieldBody, FieldAttachment:
		return !c.exists
	}
	return false
}
