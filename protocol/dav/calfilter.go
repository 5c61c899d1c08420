package dav

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/protocol/calendar"
	"github.com/quorumail/quorumail/protocol/vcard"
)

const (
	// maxFilterElements and maxMatchBytes bound the work of a filter for each object.
	maxFilterElements = 100
	maxMatchBytes     = 1024
)

// CalendarFilter is the filter of a calendar-query (RFC 4791 §9.7).
type CalendarFilter struct {
	root compFilter
	size int
}

type compFilter struct {
	name         string
	isNotDefined bool
	during       *calendar.Range
	props        []propFilter
	comps        []compFilter
}

type propFilter struct {
	name         string
	isNotDefined bool
	during       *calendar.Range
	texts        []vcard.TextMatch
	params       []vcard.ParamFilter
}

// ReadCalendarFilter reads the filter of a calendar-query. Without one, every object matches.
func ReadCalendarFilter(query *Element) (*CalendarFilter, error) {
	filter := query.Child(CalDAV.Name("filter"))
	f := &CalendarFilter{root: compFilter{name: "VCALENDAR"}, size: filter.size()}
	if f.size > maxFilterElements {
		return nil, errFilterTooLarge(CalDAV)
	}
	roots, err := readEach(filter.All(CalDAV.Name("comp-filter")), readCompFilter)
	switch {
	case err != nil || len(roots) == 0:
		return f, err
	case len(roots) > 1 || roots[0].name != "VCALENDAR":
		return nil, errInvalidFilter("the filter must have one comp-filter, for VCALENDAR")
	}
	f.root = roots[0]
	return f, nil
}

func errInvalidFilter(reason string) error {
	return Forbidden(CalDAV.Name("valid-filter"), "%s", reason)
}

func errFilterTooLarge(ns Namespace) error {
	return Forbidden(ns.Name("supported-filter"), "a filter can have at most %d elements, and texts of %d bytes", maxFilterElements, maxMatchBytes)
}

func readEach[T any](elements []*Element, read func(*Element) (T, error)) (list []T, err error) {
	for _, e := range elements {
		value, err := read(e)
		if err != nil {
			return nil, err
		}
		list = append(list, value)
	}
	return list, nil
}

func nameOf(e *Element) string { return strings.ToUpper(e.Attribute("name")) }

func isNotDefined(e *Element) bool { return e.Child(Name{e.Name.Space, "is-not-defined"}) != nil }

func readCompFilter(e *Element) (f compFilter, err error) {
	var rangeErr, propsErr error
	f.name, f.isNotDefined = nameOf(e), isNotDefined(e)
	f.during, rangeErr = readRange(e.Child(CalDAV.Name("time-range")))
	f.props, propsErr = readEach(e.All(CalDAV.Name("prop-filter")), readPropFilter)
	f.comps, err = readEach(e.All(CalDAV.Name("comp-filter")), readCompFilter)
	if f.name == "" || f.during != nil && !isItem(f.name) && f.name != "VALARM" && f.name != "VFREEBUSY" {
		return f, errInvalidFilter("a comp-filter needs a name, and a time-range needs a component that has times")
	}
	return f, cmp.Or(rangeErr, propsErr, err)
}

func isItem(name string) bool {
	return name == calendar.Event || name == calendar.Task || name == calendar.Journal
}

func readPropFilter(e *Element) (f propFilter, err error) {
	var rangeErr, textsErr error
	f.name, f.isNotDefined = nameOf(e), isNotDefined(e)
	f.during, rangeErr = readRange(e.Child(CalDAV.Name("time-range")))
	f.texts, textsErr = readEach(e.All(CalDAV.Name("text-match")), readTextMatch)
	f.params, err = readEach(e.All(CalDAV.Name("param-filter")), readParamFilter)
	if f.name == "" {
		return f, errInvalidFilter("a prop-filter needs a name")
	}
	return f, cmp.Or(rangeErr, textsErr, err)
}

// readParamFilter and readTextMatch serve CalDAV and CardDAV, which differ only in the namespace.
func readParamFilter(e *Element) (vcard.ParamFilter, error) {
	f := vcard.ParamFilter{Name: nameOf(e), IsNotDefined: isNotDefined(e)}
	match := e.Child(Name{e.Name.Space, "text-match"})
	if match == nil {
		return f, nil
	}
	text, err := readTextMatch(match)
	f.Text = &text
	return f, err
}

func readTextMatch(e *Element) (vcard.TextMatch, error) {
	ns := Namespace(e.Name.Space)
	t := vcard.TextMatch{Text: string(e.text), Collation: e.Attribute("collation"), MatchType: e.Attribute("match-type"),
		Negate: e.Attribute("negate-condition") == "yes"}
	if t.Collation == "" || t.Collation == "default" {
		t.Collation = "i;unicode-casemap" // RFC 6352 §8.3
		if ns == CalDAV {
			t.Collation = "i;ascii-casemap" // RFC 4791 §7.5
		}
	}
	switch {
	case !slices.Contains(vcard.Collations(), t.Collation):
		return t, Forbidden(ns.Name("supported-collation"), "the collation %.80q is not supported", t.Collation)
	case !slices.Contains([]string{"", "contains", "equals", "starts-with", "ends-with"}, t.MatchType):
		return t, Forbidden(ns.Name("supported-filter"), "the match type %.80q is not supported", t.MatchType)
	case len(t.Text) > maxMatchBytes:
		return t, errFilterTooLarge(ns)
	}
	return t, nil
}

// readRange returns nil if e is nil. At least one side of the range is closed (RFC 4791 §9.9).
func readRange(e *Element) (*calendar.Range, error) {
	if e == nil {
		return nil, nil
	}
	start, startErr := readTime(e.Attribute("start"))
	end, endErr := readTime(e.Attribute("end"))
	if startErr != nil || endErr != nil || e.Attribute("start")+e.Attribute("end") == "" || !end.IsZero() && end.Wall.Before(start.Wall) {
		return nil, errInvalidFilter(e.Name.Local + " needs a start or a later end, such as 20270131T000000Z")
	}
	return &calendar.Range{Start: start.Wall, End: end.Wall}, nil
}

func readTime(value string) (calendar.Time, error) {
	if value == "" {
		return calendar.Time{}, nil
	}
	return calendar.ParseTime(value, "")
}

// ReadClosedRange reads an element that must have both a start and an end.
func ReadClosedRange(e *Element) (*calendar.Range, error) {
	r, err := readRange(e)
	if err != nil || r == nil || e.Attribute("start") == "" || r.End.IsZero() {
		return nil, BadRequest("the time range needs a start and a later end, such as 20270131T000000Z")
	}
	return r, nil
}
