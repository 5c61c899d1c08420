package calendar

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
)

// Split divides calendars, as ParseAll returns them for a file, into one VCALENDAR for each UID.
// Each has the time zones that it uses. An item without a UID gets one that follows from its
// content, so that a second import of the file finds it again.
func Split(calendars ...*Component) (objects []*Component) {
	byUID := map[string]*Component{}
	for _, root := range calendars {
		defined := map[string]*Component{}
		for _, z := range root.Components("VTIMEZONE") {
			defined[z.Text("TZID")] = z
		}
		for _, item := range root.Children {
			if !isItem(item) {
				continue
			}
			if strings.TrimSpace(item.Value("UID")) == "" {
				item.Set("UID", fmt.Sprintf("%.16x", sha256.Sum256(item.Encode())))
			}
			uid := strings.TrimSpace(item.Text("UID"))
			if byUID[uid] == nil {
				byUID[uid] = NewCalendar()
				objects = append(objects, byUID[uid])
			}
			addWithZones(byUID[uid], item, defined)
		}
	}
	return objects
}

func addWithZones(object, item *Component, defined map[string]*Component) {
	for _, p := range item.Props {
		if z := defined[p.Param("TZID")]; z != nil && !slices.Contains(object.Children, z) {
			object.Children = slices.Insert(object.Children, 0, z)
		}
	}
	object.Children = append(object.Children, item)
}

// Joiner writes many objects as one file. The zero value is usable.
type Joiner struct{ zones map[string]bool }

// Begin appends the start of the file. name is the calendar's name, and may be empty.
func (j *Joiner) Begin(b []byte, name string) []byte {
	head := NewCalendar()
	head.SetText("X-WR-CALNAME", name)
	b = appendFolded(b, "BEGIN:VCALENDAR")
	for _, p := range head.Props {
		b = p.Append(b)
	}
	return b
}

// Append appends the components of a VCALENDAR, without the time zones that the file has already.
func (j *Joiner) Append(b []byte, root *Component) []byte {
	if j.zones == nil {
		j.zones = map[string]bool{}
	}
	for _, c := range root.Children {
		if c.Name == "VTIMEZONE" {
			if j.zones[c.Text("TZID")] {
				continue
			}
			j.zones[c.Text("TZID")] = true
		}
		b = c.Append(b)
	}
	return b
}

// End appends the end of the file.
func (j *Joiner) End(b []byte) []byte { return appendFolded(b, "END:VCALENDAR") }
