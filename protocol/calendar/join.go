package calendar

import (
	"crypto/sha256"
	"fmt"
)

// Joiner writes many objects as one file. The zero value is usable.
type Joiner struct {
	written map[digest]int // how many zones were written for a TZID
	numbers map[digest]int // the number behind the TZID in the file, by the text of a VTIMEZONE
}

// digest stands for a text. Each object can have large zones of its own, which must not add up.
type digest [sha256.Size]byte

func digestOf(text string) digest { return sha256.Sum256([]byte(text)) }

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

// Append appends the components of a VCALENDAR, without the time zones that the file has already. If
// the file has another zone with the same made-up TZID, such as Outlook's "Customized Time Zone", the
// new one is renamed.
func (j *Joiner) Append(b []byte, root *Component) []byte {
	if j.written == nil {
		j.written, j.numbers = map[digest]int{}, map[digest]int{}
	}
	renamed := map[string]string{}
	for _, c := range root.Components("VTIMEZONE") {
		tzid := c.Text("TZID")
		name, isNew := j.nameOf(c)
		if name != tzid {
			renamed[tzid], c = name, c.Clone()
			c.SetText("TZID", name)
		}
		if isNew {
			b = c.Append(b)
		}
	}
	for _, c := range root.Children {
		if c.Name != "VTIMEZONE" {
			b = withZonesRenamed(c, renamed).Append(b)
		}
	}
	return b
}

// nameOf returns the TZID that a zone has in the file, and whether the file lacks the zone so far.
func (j *Joiner) nameOf(zone *Component) (name string, isNew bool) {
	tzid := zone.Text("TZID")
	id := digestOf(tzid)
	text := id // readers know a zone with a well-known name, so one definition is enough
	if Location(tzid) == nil {
		text = sha256.Sum256(zone.Encode())
	}
	number, isKnown := j.numbers[text]
	if !isKnown {
		for ; j.written[digestOf(numbered(tzid, number))] > 0; number = j.written[id] {
			j.written[id]++
		}
		j.written[digestOf(numbered(tzid, number))], j.numbers[text] = 1, number
	}
	return numbered(tzid, number), !isKnown
}

func numbered(tzid string, number int) string {
	if number == 0 {
		return tzid
	}
	return fmt.Sprintf("%s %d", tzid, number)
}

func withZonesRenamed(item *Component, names map[string]string) *Component {
	if len(names) == 0 {
		return item
	}
	item = item.Clone()
	for _, p := range item.Props {
		if name, ok := names[p.Param("TZID")]; ok {
			p.SetParam("TZID", name)
		}
	}
	return item
}

// End appends the end of the file.
func (j *Joiner) End(b []byte) []byte { return appendFolded(b, "END:VCALENDAR") }
