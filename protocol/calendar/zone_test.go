package calendar

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

// generatedZone returns the VTIMEZONE that AddZones writes for an event on 1 January of a year.
func generatedZone(t *testing.T, name string, year int) string {
	o := object(t, event(fmt.Sprintf("DTSTART;TZID=%s:%d0101T000000", name, year)))
	o.AddZones()
	o.AddZones()
	zones := o.Root.Components("VTIMEZONE")
	if len(zones) != 1 {
		t.Fatalf("%s: %d zones", name, len(zones))
	}
	return strings.ReplaceAll(string(zones[0].Encode()), "\r\n", "\n")
}

// compareZone checks a VTIMEZONE with the TZID "Custom" on both sides of each transition of an IANA zone.
func compareZone(t *testing.T, text, name string, from, to int) {
	t.Helper()
	o, l := object(t, text, event()), Location(name)
	for at := time.Date(from, 1, 1, 0, 0, 0, 0, l); at.Year() < to; {
		if next := nextBound(at); next.IsZero() || next.After(at.AddDate(1, 0, 0)) {
			at = at.AddDate(1, 0, 0)
		} else {
			at = next
		}
		for _, instant := range []time.Time{at.Add(-time.Second), at} {
			if got, want := o.In(instant, Time{Zone: "Custom"}, nil).String(), instant.Format(wallLayout); got != want {
				t.Fatalf("%s from %d: %s, want %s, by\n%s", name, from, got, want, text)
			}
		}
	}
}

func TestOutlookZoneAgreesWithTheDatabase(t *testing.T) {
	compareZone(t, outlookZone("Custom"), "Europe/Berlin", 1996, 2100)
}

func TestGeneratedZonesAgreeWithTheDatabase(t *testing.T) {
	for _, name := range append([]string{"Europe/Dublin", "Asia/Gaza", "Pacific/Apia", "Antarctica/Troll"}, commonZones...) {
		for from, to := range map[int]int{1960: 2030, 2027: 2130} {
			compareZone(t, strings.Replace(generatedZone(t, name, from), "TZID:"+name, "TZID:Custom", 1), name, from, to)
		}
	}
}

// Outlook understands only one rule for each season.
func TestGeneratedZonesAreShort(t *testing.T) {
	for name, want := range map[string]string{
		"Asia/Ho_Chi_Minh": "BEGIN:STANDARD DTSTART:19750613T000000 TZOFFSETFROM:+0700 TZOFFSETTO:+0700 TZNAME:+07 END:STANDARD",
		"America/New_York": "BEGIN:DAYLIGHT DTSTART:20070311T020000 RRULE:FREQ=YEARLY;BYMONTH=3;BYDAY=2SU TZOFFSETFROM:-0500 TZOFFSETTO:-0400 TZNAME:EDT END:DAYLIGHT " +
			"BEGIN:STANDARD DTSTART:20071104T020000 RRULE:FREQ=YEARLY;BYMONTH=11;BYDAY=1SU TZOFFSETFROM:-0400 TZOFFSETTO:-0500 TZNAME:EST END:STANDARD",
	} {
		want = "BEGIN:VTIMEZONE TZID:" + name + " " + want + " END:VTIMEZONE"
		if diff := cmp.Diff(strings.Fields(want), strings.Fields(generatedZone(t, name, 2027))); diff != "" {
			t.Error(diff)
		}
	}
}

func TestZoneName(t *testing.T) {
	for _, c := range []struct{ tzid, zone, year, want string }{
		{"Asia/Ho_Chi_Minh", "", "2027", "Asia/Ho_Chi_Minh"},
		{"SE Asia Standard Time", "", "2027", "Asia/Bangkok"},
		{"/mozilla.org/20070129_1/America/Argentina/Salta", "", "2027", "America/Argentina/Salta"},
		{"Custom", outlookZone("Custom"), "2027", "Europe/Berlin"},
		{"Custom", outlookZone("Custom"), "1975", "Europe/Berlin"},
		{"Brussels, Paris", outlookZone(`Brussels\, Paris`), "2027", "Europe/Paris"},
		{"Custom", fixedZone("Custom", "+0700"), "2027", "Asia/Ho_Chi_Minh"},
		{"Custom", fixedZone("Custom", "-1100"), "2027", "Etc/GMT+11"},
		{"Custom", fixedZone("Custom", "+0712"), "2027", ""},
		{"Custom", strings.Replace(outlookZone("Custom"), "-1SU;BYMONTH=3", "2SU;BYMONTH=3", 1), "2027", ""},
		{"EST", fixedZone("EST", "+1000"), "2027", "Australia/Brisbane"},
		{"Japan", fixedZone("Japan", "+0900"), "2027", "Japan"},
		{"Nowhere", "", "2027", ""},
		{"Local", "", "2027", ""},
		{"", "", "2027", ""},
	} {
		if got := object(t, c.zone, event("DTSTART:"+c.year+"0104T090000")).ZoneName(c.tzid); got != c.want {
			t.Errorf("%s in %s: %q, want %q", c.tzid, c.year, got, c.want)
		}
	}
}
