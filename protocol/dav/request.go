package dav

import (
	"slices"
	"strconv"
)

// MaxProperties bounds the properties that one request reads or changes.
const MaxProperties = 200

// Selection says which properties a PROPFIND or a REPORT wants (RFC 4918 §14.20).
type Selection struct {
	All       bool // allprop: the dead properties and the common live ones, besides Names
	NamesOnly bool // propname
	Names     []Name
}

// ReadSelection reads the selection among the children of e. Without one, or if e is nil, it is allprop.
func ReadSelection(e *Element) (s Selection, err error) {
	list := e.Child(WebDAV.Name("prop"))
	if list == nil {
		s.NamesOnly = e.Child(WebDAV.Name("propname")) != nil
		s.All, list = !s.NamesOnly, e.Child(WebDAV.Name("include"))
	}
	if len(list.children()) > MaxProperties {
		return s, errTooManyProperties()
	}
	for _, p := range list.children() {
		if !slices.Contains(s.Names, p.Name) {
			s.Names = append(s.Names, p.Name)
		}
	}
	return s, nil
}

func errTooManyProperties() error {
	return BadRequest("a request can name at most %d properties", MaxProperties)
}

// Update is an instruction of PROPPATCH, MKCALENDAR or an extended MKCOL.
type Update struct {
	Name  Name
	Value *Element // the property's element; nil: the property is to be removed
}

// ReadUpdates reads the set and remove instructions among the children of e, in their order.
func ReadUpdates(e *Element) (list []Update, err error) {
	for _, instruction := range e.children() {
		for _, p := range instruction.Child(WebDAV.Name("prop")).children() {
			switch instruction.Name {
			case WebDAV.Name("set"):
				list = append(list, Update{p.Name, p})
			case WebDAV.Name("remove"):
				list = append(list, Update{Name: p.Name})
			}
		}
	}
	if len(list) > MaxProperties {
		return nil, errTooManyProperties()
	}
	return list, nil
}

// ReadLimit returns the number of results that a report asks for at most, or 0 if it has no limit.
// WebDAV (RFC 5323 §5.17) and CardDAV (RFC 6352 §10.6) each have the element in their own namespace.
func ReadLimit(report *Element, ns Namespace) (int, error) {
	limit := report.Child(ns.Name("limit"))
	if limit == nil {
		return 0, nil
	}
	n, err := strconv.Atoi(limit.Child(ns.Name("nresults")).Text())
	if err != nil || n < 1 {
		return 0, BadRequest("nresults must be a positive number")
	}
	return n, nil
}

// Expansion is a property of an expand-property report (RFC 3253 §3.8). If it has Nested properties,
// each href in its value is to be replaced by those properties of that resource.
type Expansion struct {
	Name   Name
	Nested []Expansion
}

// ReadExpansions reads the properties of an expand-property report.
func ReadExpansions(e *Element) (list []Expansion, err error) {
	if e.size() > MaxProperties {
		return nil, errTooManyProperties()
	}
	for _, p := range e.All(WebDAV.Name("property")) {
		x := Expansion{Name: WebDAV.Name(p.Attribute("name"))}
		if space := p.Attribute("namespace"); space != "" {
			x.Name.Space = space
		}
		// The name comes from an attribute, and is written as an element.
		if parsed, err := Parse([]byte(Name{"x", x.Name.Local}.With()), 2); err != nil || parsed.Name.Local != x.Name.Local || len(x.Name.Space) > maxNameBytes {
			return nil, BadRequest("%.80q is not the name of a property", x.Name.Local)
		}
		if x.Nested, err = ReadExpansions(p); err != nil {
			return nil, err
		}
		list = append(list, x)
	}
	return list, nil
}
