package jscalendar

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/quorumail/quorumail/protocol/calendar"
)

// field maps a JSCalendar property to the iCalendar properties with one name.
type field struct {
	name, prop string
	read       func(item *calendar.Component, prop string) any
	// write reports whether the value, which is not nil, is valid.
	write func(item *calendar.Component, prop string, value any) bool
}

var fields = []field{
	{"title", "SUMMARY", readText, writeText},
	{"description", "DESCRIPTION", readText, writeText},
	{"color", "COLOR", readText, writeText},
	{"created", "CREATED", readStamp, writeStamp},
	{"keywords", "CATEGORIES", readKeywords, writeKeywords},
	number("priority", "PRIORITY", 9),
	number("sequence", "SEQUENCE", 1<<30),
	choice("status", "STATUS", map[string]string{"TENTATIVE": "tentative", "CANCELLED": "cancelled"}),
	choice("freeBusyStatus", "TRANSP", map[string]string{"TRANSPARENT": "free"}),
	{"privacy", "CLASS", readPrivacy, choice("", "", map[string]string{"PRIVATE": "private", "CONFIDENTIAL": "secret"}).write},
}

// unshared are the properties whose change does not raise the sequence number: each user's own
// (RFC 8984 §4.4.2, §4.5), and those that describe the change itself.
var unshared = []string{"keywords", "color", "freeBusyStatus", "useDefaultAlerts", "alerts", "created", "updated", "sequence"}

// seriesNames are the properties that only the series as a whole has.
var seriesNames = []string{"recurrenceRule", "recurrenceOverrides", "recurrenceId", "recurrenceIdTimeZone"}

// readItem returns the properties of one VEVENT, apart from seriesNames. The result is cached.
func (s *Series) readItem(item *calendar.Component) Object {
	if s.events[item] == nil {
		s.events[item] = s.readMapped(item)
		readExtra(item, s.events[item])
	}
	return s.events[item]
}

func (s *Series) readMapped(item *calendar.Component) Object {
	event := Object{"@type": "Event", "uid": s.Object.UID}
	put(event, "updated", cmp.Or(readStamp(item, "LAST-MODIFIED"), readStamp(item, "DTSTAMP")))
	for _, f := range fields {
		put(event, f.name, f.read(item, f.prop))
	}
	s.readTiming(item, event)
	for _, c := range collections {
		put(event, c.name, c.read(item))
	}
	readOrganizer(item, event)
	put(event, "alerts", readAlerts(item))
	return event
}

// writeItem rewrites the properties of one VEVENT that differ from those of a normalized Event.
func (s *Series) writeItem(item *calendar.Component, want Object) error {
	old, want := s.readItem(item), without(want, seriesNames...)
	if put(want, "updated", old["updated"]); equal(old, want) {
		return nil
	}
	oldExtra := extraOf(s.readMapped(item), old)
	s.touch(item, !equal(without(old, unshared...), without(want, unshared...)) && !differ(old, want, "sequence"))
	if err := cmp.Or(checkCollections(want), writeFields(item, old, want), s.writeTiming(item, old, want), writeOrganizer(item, old, want)); err != nil {
		return err
	}
	for _, c := range collections {
		if differ(old, want, c.name) {
			c.write(item, object(old[c.name]), object(want[c.name]), want)
		}
	}
	if err := writeAlerts(item, object(old["alerts"]), want); err != nil {
		return err
	}
	if extra := extraOf(s.readMapped(item), want); !equal(extra, oldExtra) {
		return writeExtra(item, extra)
	}
	return nil
}

func without(o Object, names ...string) Object {
	o = maps.Clone(o)
	for _, name := range names {
		delete(o, name)
	}
	return o
}

func writeFields(item *calendar.Component, old, want Object) error {
	for _, f := range fields {
		switch value := want[f.name]; {
		case equal(old[f.name], value):
		case value == nil:
			item.Remove(f.prop)
		case !f.write(item, f.prop, value):
			return invalid(f.name, "has an invalid or unsupported value")
		}
	}
	if differ(old, want, "description") { // Outlook and Thunderbird would go on showing their HTML of the old text
		item.Remove("X-ALT-DESC")
	}
	return nil
}

// setValue changes the value of a property, and keeps its parameters. ALTREP is dropped, because it
// is another form of the old value.
func setValue(item *calendar.Component, prop, value string) *calendar.Property {
	p := item.Prop(prop)
	if p == nil {
		return item.Add(prop, value)
	}
	p.Value = value
	return p.SetParam("ALTREP")
}

func readText(item *calendar.Component, prop string) any { return item.Text(prop) }

func writeText(item *calendar.Component, prop string, value any) bool {
	s, ok := value.(string)
	setValue(item, prop, calendar.EscapeText(s))
	return ok
}

func readStamp(item *calendar.Component, prop string) any {
	if t := item.Time(prop); !t.IsZero() {
		return FormatLocal(t.Wall) + "Z"
	}
	return nil
}

func writeStamp(item *calendar.Component, prop string, value any) bool {
	t, ok := ParseUTC(value)
	item.SetTime(prop, calendar.InUTC(t))
	return ok
}

func sequenceOf(item *calendar.Component) int {
	n, _ := strconv.Atoi(item.Keyword("SEQUENCE")) // the default is 0
	return n
}

func number(name, prop string, most int) field {
	read := func(item *calendar.Component, prop string) any {
		if n, _ := strconv.Atoi(item.Keyword(prop)); n > 0 && n <= most {
			return float64(n)
		}
		return nil
	}
	return field{name, prop, read, func(item *calendar.Component, prop string, value any) bool {
		n, ok := integer(value)
		setValue(item, prop, strconv.Itoa(n))
		return ok && n >= 0 && n <= most
	}}
}

// choice returns a field with the given JSCalendar values by their iCalendar values, besides its default.
func choice(name, prop string, values map[string]string) field {
	read := func(item *calendar.Component, prop string) any { return values[item.Keyword(prop)] }
	return field{name, prop, read, func(item *calendar.Component, prop string, value any) bool {
		return setValue(item, prop, keywordFor(values, value)).Value != ""
	}}
}

func keywordFor(values map[string]string, value any) string {
	for keyword, v := range values {
		if v == value {
			return keyword
		}
	}
	return ""
}

func readPrivacy(item *calendar.Component, prop string) any {
	switch item.Keyword(prop) {
	case "", "PUBLIC":
		return nil
	case "CONFIDENTIAL":
		return "secret"
	}
	return "private" // RFC 5545 §3.8.1.3: also for an unknown class
}

func readKeywords(item *calendar.Component, prop string) any {
	set := Object{}
	for _, p := range item.All(prop) {
		// Values have no control characters, so those can stand in for the escapes during the split.
		hidden := strings.NewReplacer(`\\`, "\x00", `\,`, "\x01").Replace(p.Value)
		for word := range strings.SplitSeq(hidden, ",") {
			if word != "" {
				set[(&calendar.Property{Value: escapeRestorer.Replace(word)}).Text()] = true
			}
		}
	}
	return set
}

var escapeRestorer = strings.NewReplacer("\x00", `\\`, "\x01", `\,`)

func writeKeywords(item *calendar.Component, prop string, value any) bool {
	words := sortedKeys(object(value))
	for i, word := range words {
		words[i] = calendar.EscapeText(word)
	}
	item.Set(prop, strings.Join(words, ","))
	return isSet(value) && !slices.Contains(words, "")
}

// isSet reports whether a value is an object whose members are all true.
func isSet(value any) bool {
	for _, member := range object(value) {
		if member != true {
			return false
		}
	}
	return object(value) != nil
}
