package dav

import (
	"time"

	"github.com/quorumail/quorumail/protocol/calendar"
)

// ReadZone returns the IANA name for the VTIMEZONE in a CALDAV:timezone or CALDAV:calendar-timezone
// (RFC 4791 §5.2.2), as of a time. It returns "" if no IANA zone has the same offsets.
func ReadZone(e *Element, now time.Time) (string, error) {
	root, err := calendar.Parse([]byte(e.Text()))
	if err != nil || len(root.Children) != 1 || root.Children[0].Name != "VTIMEZONE" {
		return "", Forbidden(CalDAV.Name("valid-calendar-data"), "%s must be a VCALENDAR with one VTIMEZONE", e.Name.Local)
	}
	tzid := root.Children[0].Text("TZID")
	o, err := eventIn(root, tzid, now)
	if err != nil {
		return "", err
	}
	return o.ZoneName(tzid), nil
}

// ZoneText returns a VCALENDAR with the VTIMEZONE of an IANA name.
func ZoneText(name string) ([]byte, error) {
	o, err := eventIn(calendar.NewCalendar(), name, time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC))
	if err != nil {
		return nil, err
	}
	o.AddZones()
	return calendar.NewCalendar(o.Root.Components("VTIMEZONE")...).Encode(), nil
}

// eventIn adds an event in a zone, because package calendar handles zones only as parts of an object.
func eventIn(root *calendar.Component, tzid string, start time.Time) (*calendar.Object, error) {
	event := &calendar.Component{Name: calendar.Event}
	event.Set("UID", "zone")
	event.SetTime("DTSTART", calendar.Time{Wall: calendar.InUTC(start).Wall, Zone: tzid})
	root.Children = append(root.Children, event)
	return calendar.NewObject(root)
}
