package jscalendar

import (
	"cmp"
	"time"

	"github.com/quorumail/quorumail/protocol/calendar"
)

const utcName = "Etc/UTC"

// showWithoutTime marks an event that a DATE cannot describe, such as one that begins at noon.
const showWithoutTime = "SHOW-WITHOUT-TIME"

var timingNames = []string{"start", "timeZone", "duration", "showWithoutTime"}

// Zone returns the location with an IANA name, or nil.
func Zone(name string) *time.Location {
	if l := calendar.Location(name); l != nil && l.String() == name {
		return l
	}
	return nil
}

// zoneName returns the timeZone of a time. It is "" for a floating time or an unknown zone.
func (s *Series) zoneName(t calendar.Time) string {
	switch t.Zone {
	case "":
		return ""
	case calendar.UTC:
		return utcName
	}
	name, ok := s.zones[t.Zone]
	if !ok && s.budget.Spend(zoneSteps(t.Zone)) {
		name = s.Object.ZoneName(t.Zone)
		s.zones[t.Zone] = name
	}
	return name
}

// zoneSteps is the cost of finding the name of a zone, which is high if its rules must be compared.
func zoneSteps(tzid string) int {
	if calendar.Location(tzid) == nil {
		return 2000
	}
	return 1
}

func startOf(item *calendar.Component) calendar.Time {
	return cmp.Or(item.Time("DTSTART"), item.Time("RECURRENCE-ID"))
}

// durationOf follows RFC 5545 §3.6.1.
func (s *Series) durationOf(item *calendar.Component) (d calendar.Duration) {
	switch start, end := startOf(item), item.Time("DTEND"); {
	case end.IsZero():
		d, _ = calendar.ParseDuration(item.Value("DURATION")) // zero if there is none
	case start.Date:
		d.Days = int((end.Wall.Unix() - start.Wall.Unix() + 86399) / 86400)
	default:
		end.Zone = cmp.Or(end.Zone, start.Zone)
		d.Exact = s.Object.Instant(end, nil).Sub(s.Object.Instant(start, nil))
	}
	if d.Days, d.Exact = max(d.Days, 0), max(d.Exact, 0); startOf(item).Date && d == (calendar.Duration{}) {
		d.Days = 1
	}
	return d
}

func (s *Series) readTiming(item *calendar.Component, event Object) {
	if start := startOf(item); !start.IsZero() {
		s.putTiming(event, start, s.durationOf(item))
	}
	if item.Keyword(showWithoutTime) == "TRUE" {
		event["showWithoutTime"] = true
	}
}

func (s *Series) putTiming(event Object, start calendar.Time, d calendar.Duration) {
	event["start"] = FormatLocal(start.Wall)
	put(event, "timeZone", s.zoneName(start))
	if delete(event, "duration"); d != (calendar.Duration{}) {
		event["duration"] = d.String()
	}
	if start.Date {
		event["showWithoutTime"] = true
	}
}

// span returns the instants at which something begins and ends.
func (s *Series) span(start calendar.Time, d calendar.Duration, floating *time.Location) calendar.Range {
	lastDay := start
	lastDay.Wall = start.Wall.AddDate(0, 0, d.Days)
	return calendar.Range{Start: s.Object.Instant(start, floating), End: s.Object.Instant(lastDay, floating).Add(d.Exact)}
}

// Span returns the instants at which the Event begins and ends, with floating times in a zone.
func (s *Series) Span(floating *time.Location) calendar.Range {
	main := s.Object.Main()
	return s.span(startOf(main), s.durationOf(main), floating)
}

func (s *Series) writeTiming(item *calendar.Component, old, want Object) error {
	if !differ(old, want, timingNames...) && want["start"] != nil {
		return nil
	}
	before := startOf(item)
	start, d, err := parseTiming(want)
	if err != nil {
		return err
	}
	endZone := start.Zone
	if !start.Date && !before.Date && !differ(old, want, "timeZone") { // the client's own TZIDs stay
		start.Zone, endZone = before.Zone, cmp.Or(item.Time("DTEND").Zone, before.Zone)
	}
	if start != item.Time("DTSTART") {
		setValue(item, "DTSTART", "").SetTime(start)
	}
	if item.Remove(showWithoutTime); want["showWithoutTime"] == true && !start.Date {
		item.Add(showWithoutTime, "TRUE").SetParam("VALUE", "BOOLEAN")
	}
	if item.Prop("DURATION") == nil || item.Prop("DTEND") != nil || d != s.durationOf(item) {
		s.writeEnd(item, start, d, endZone)
	}
	return nil
}

// writeEnd prefers DTEND, which more clients understand, unless the item has a DURATION or only a
// DURATION can express d.
func (s *Series) writeEnd(item *calendar.Component, start calendar.Time, d calendar.Duration, zone string) {
	if item.Prop("DURATION") == nil && d != (calendar.Duration{}) {
		end := s.Object.In(s.span(start, d, nil).End, calendar.Time{Zone: zone, Date: start.Date}, nil)
		if setValue(item, "DTEND", "").SetTime(end); s.durationOf(item) == d {
			return
		}
	}
	item.Remove("DTEND")
	setValue(item, "DURATION", d.String())
}

func parseTiming(event Object) (start calendar.Time, d calendar.Duration, err error) {
	var ok bool
	if start.Wall, ok = ParseLocal(event["start"]); !ok {
		return start, d, invalid("start", "must be a local date and time from the year %d on", MinYear)
	}
	if event["duration"] != nil {
		if d, err = calendar.ParseDuration(text(event["duration"])); err != nil || d.Days < 0 || d.Exact < 0 {
			return start, d, invalid("duration", "must be a duration in whole seconds, such as PT1H30M")
		}
	}
	if start.Zone = text(event["timeZone"]); event["timeZone"] != nil && Zone(start.Zone) == nil {
		return start, d, invalid("timeZone", "must be the IANA name of a time zone")
	} else if start.Zone == utcName {
		start.Zone = calendar.UTC
	}
	if flag := event["showWithoutTime"]; flag != nil && flag != true {
		return start, d, invalid("showWithoutTime", "must be true or false")
	} else if flag == true && timeOfDay(start.Wall) == 0 && d.Exact%day == 0 {
		start.Date, start.Zone, d = true, "", calendar.Duration{Days: max(1, d.Days+int(d.Exact/day))}
	}
	return start, d, nil
}
