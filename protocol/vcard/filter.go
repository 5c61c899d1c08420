package vcard

import (
	"slices"
	"strings"

	"github.com/quorumail/quorumail/protocol/mime"
)

// Filter is the filter of a CardDAV addressbook-query (RFC 6352 §10.5). Without conditions it
// matches every card. The caller bounds the number of conditions.
type Filter struct {
	AllOf bool // test="allof"
	Props []PropFilter
}

// PropFilter is a condition on the properties of one name (RFC 6352 §10.5.1).
type PropFilter struct {
	Name         string // may begin with a group, as in "item1.TEL"
	AllOf        bool
	IsNotDefined bool
	Texts        []TextMatch
	Params       []ParamFilter
}

// ParamFilter is a condition on a parameter (RFC 6352 §10.5.2).
type ParamFilter struct {
	Name         string
	IsNotDefined bool
	Text         *TextMatch
}

// TextMatch is a condition on a value (RFC 6352 §10.5.4).
type TextMatch struct {
	Text string
	// Collation is one of Collations. The default is "i;unicode-casemap".
	Collation string
	// MatchType is "equals", "starts-with", "ends-with" or the default, "contains".
	MatchType string
	Negate    bool
}

// Collations returns the names of the supported collations (RFC 6352 §8.3).
func Collations() []string { return []string{"i;ascii-casemap", "i;octet", "i;unicode-casemap"} }

// Matches reports whether a card passes the filter.
func (f Filter) Matches(d *Document) bool {
	var results []bool
	for _, pf := range f.Props {
		results = append(results, pf.matches(d))
	}
	return combine(f.AllOf, results)
}

func combine(allOf bool, results []bool) bool {
	if allOf || len(results) == 0 {
		return !slices.Contains(results, false)
	}
	return slices.Contains(results, true)
}

// isNamed reports whether p has a name. A name without a group matches the property in any group.
func (p property) isNamed(name string) bool {
	group, rest, grouped := strings.Cut(name, ".")
	return strings.EqualFold(p.name, name) || grouped && strings.EqualFold(p.group, group) && strings.EqualFold(p.name, rest)
}

func (f PropFilter) matches(d *Document) bool {
	found := func(p property) bool { return p.isNamed(f.Name) && (f.IsNotDefined || f.matchesProperty(p)) }
	return (found(property{name: "VERSION", value: d.version}) || slices.ContainsFunc(d.properties, found)) != f.IsNotDefined
}

func (f PropFilter) matchesProperty(p property) bool {
	var results []bool
	for _, t := range f.Texts {
		results = append(results, t.MatchesAny(p.text()))
	}
	for _, param := range f.Params {
		values, defined := p.params[strings.ToLower(param.Name)]
		if param.IsNotDefined {
			results = append(results, !defined)
		} else {
			results = append(results, defined && (param.Text == nil || param.Text.MatchesAny(values...)))
		}
	}
	return combine(f.AllOf, results)
}

// MatchesAny reports whether one of the values matches, or with Negate whether none does.
func (t TextMatch) MatchesAny(values ...string) bool {
	test := strings.Contains
	switch t.MatchType {
	case "equals":
		test = func(value, wanted string) bool { return value == wanted }
	case "starts-with":
		test = strings.HasPrefix
	case "ends-with":
		test = strings.HasSuffix
	}
	wanted := t.collate(t.Text)
	return slices.ContainsFunc(values, func(value string) bool { return test(t.collate(value), wanted) }) != t.Negate
}

func (t TextMatch) collate(text string) string {
	switch t.Collation {
	case "i;octet":
		return text
	case "i;ascii-casemap":
		return strings.Map(func(r rune) rune {
			if 'a' <= r && r <= 'z' {
				return r - 'a' + 'A'
			}
			return r
		}, text)
	}
	return mime.CaseMap(text)
}

// Selected names a property that a client wants in address-data (RFC 6352 §10.4.2).
type Selected struct {
	Name    string
	NoValue bool
}

// Select returns a card with only some properties, and the names that every vCard must have.
func (d *Document) Select(wanted []Selected) *Document {
	part := &Document{version: d.version}
	for _, p := range d.properties {
		i := slices.IndexFunc(wanted, func(s Selected) bool { return p.isNamed(s.Name) })
		if i >= 0 && wanted[i].NoValue {
			p.value = ""
		}
		if i >= 0 || p.name == "FN" || p.name == "N" {
			part.properties = append(part.properties, p)
		}
	}
	return part
}
