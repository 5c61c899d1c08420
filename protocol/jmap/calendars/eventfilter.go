package calendars

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/protocol/calendar"
	"github.com/quorumail/quorumail/protocol/calendar/calservice"
	"github.com/quorumail/quorumail/protocol/calendar/jscalendar"
	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/mime"
)

// candidate is an event, or one of its instances, that a filter tests.
type candidate struct {
	query    *query
	in       *calservice.Calendar
	entry    *calservice.Entry
	series   *jscalendar.Series // nil until a condition needs it
	instance *calendar.Instance // nil unless recurrences are expanded
	texts    map[textKey]string
}

type textKey struct {
	item      *calendar.Component
	condition string
}

// searched has the iCalendar properties that each text condition looks at.
var searched = map[string][]string{
	"text":        {"SUMMARY", "DESCRIPTION", "LOCATION", "CATEGORIES", "ORGANIZER", "ATTENDEE"},
	"title":       {"SUMMARY"},
	"description": {"DESCRIPTION"},
	"location":    {"LOCATION"},
	"owner":       {"ORGANIZER"},
	"attendee":    {"ATTENDEE"},
}

// load returns nil after an error, which it leaves in the query.
func (c *candidate) load() *jscalendar.Series {
	if c.series == nil && c.query.err == nil {
		c.series, c.query.err = c.query.load(c.in, c.entry)
	}
	return c.series
}

func (c *candidate) options() calendar.Options {
	return calendar.Options{Floating: c.query.zone, Budget: c.query.home.Options(c.in).Budget}
}

func (c *candidate) overlaps(r calendar.Range) bool {
	if c.instance != nil {
		return c.instance.Overlaps(r)
	}
	if !c.entry.MayOverlap(r.Start, r.End) || c.load() == nil {
		return false
	}
	found, err := c.series.Object.Overlaps(r, c.options())
	c.query.err = cmp.Or(c.query.err, err)
	return found
}

// contains reports whether one item has all the terms.
func (c *candidate) contains(condition string, terms []string) bool {
	if c.load() == nil {
		return false
	}
	var items []*calendar.Component
	if c.instance != nil {
		items = append(items, c.instance.Item)
	} else {
		items = c.series.Object.Items()
	}
	budget := c.options().Budget
	defer func() { c.query.err = cmp.Or(c.query.err, budget.Err()) }()
	return slices.ContainsFunc(items, func(item *calendar.Component) bool {
		text := c.textOf(item, condition)
		return !slices.ContainsFunc(terms, func(term string) bool { return !budget.Spend(1+len(text)/512) || !strings.Contains(text, term) })
	})
}

func (c *candidate) textOf(item *calendar.Component, condition string) string {
	key := textKey{item, condition}
	if text, ok := c.texts[key]; ok {
		return text
	}
	var parts []string
	for _, p := range item.Props {
		if !slices.Contains(searched[condition], p.Name) {
			continue
		} else if p.Name == "ORGANIZER" || p.Name == "ATTENDEE" {
			parts = append(parts, p.Param("CN"), p.Email())
		} else {
			parts = append(parts, p.Text())
		}
	}
	if c.texts == nil {
		c.texts = map[textKey]string{}
	}
	c.texts[key] = mime.FoldText(strings.Join(parts, "\n"))
	return c.texts[key]
}

// termsOf returns the words and quoted phrases of a search, without case and diacritics.
func termsOf(text string) (terms []string) {
	for i, part := range strings.Split(mime.FoldText(text), `"`) {
		if i%2 == 1 {
			terms = append(terms, part)
		} else {
			terms = append(terms, strings.Fields(part)...)
		}
	}
	return terms
}

func (q *query) condition(name string, value json.RawMessage) (func(*candidate) bool, error) {
	if name == "inCalendar" || name == "inCalendars" {
		ids, err := q.calendarIDs(value)
		return func(c *candidate) bool { return slices.Contains(ids, calendarID(c.in.Ref)) }, err
	}
	if searched[name] == nil && name != "after" && name != "before" && name != "uid" {
		return nil, nil
	}
	var text string
	if json.Unmarshal(value, &text) != nil {
		return nil, jmap.InvalidArguments("the filter condition %s must be a string", name)
	}
	switch name {
	case "uid":
		return func(c *candidate) bool { return c.load() != nil && c.series.Object.UID == text }, nil
	case "after":
		t, err := q.instant(text)
		return func(c *candidate) bool { return c.overlaps(calendar.Range{Start: t}) }, err
	case "before":
		t, err := q.instant(text)
		return func(c *candidate) bool { return c.overlaps(calendar.Range{End: t}) }, err
	}
	terms := termsOf(text)
	return func(c *candidate) bool { return c.contains(name, terms) }, nil
}

// calendarIDs reads one id or a list.
func (q *query) calendarIDs(value json.RawMessage) ([]string, error) {
	ids := []string{""}
	if json.Unmarshal(value, &ids[0]) != nil && json.Unmarshal(value, &ids) != nil {
		return nil, jmap.InvalidArguments("inCalendar must be an id, and inCalendars a list of ids")
	}
	for i, id := range ids {
		ids[i] = q.call.Resolve(id)
	}
	return ids, nil
}

// instant reads a LocalDateTime. Clients of early drafts send a UTCDate.
func (q *query) instant(text string) (time.Time, error) {
	if t, ok := jscalendar.ParseUTC(text); ok {
		return t, nil
	} else if wall, ok := jscalendar.ParseLocal(text); ok {
		return inZone(wall, q.zone), nil
	}
	return time.Time{}, jmap.InvalidArguments("after and before must be local dates and times from the year %d on", jscalendar.MinYear)
}

// require notes the conditions that hold for every result. The filter has been compiled, so it is valid.
func (q *query) require(f *jmap.Filter) {
	var text string
	_ = json.Unmarshal(f.Value, &text) // not each condition is a text
	switch f.Name {
	case "":
		for _, child := range f.Conditions {
			if f.Operator == "AND" {
				q.require(child)
			}
		}
	case "after":
		q.window.Start, _ = q.instant(text)
	case "before":
		q.window.End, _ = q.instant(text)
	case "uid":
		q.uid = text
	case "inCalendar", "inCalendars":
		ids, _ := q.calendarIDs(f.Value)
		q.calendars = append(q.calendars, ids)
	}
}
