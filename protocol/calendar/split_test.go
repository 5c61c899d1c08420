package calendar

import (
	"strings"
	"testing"
)

func split(t *testing.T, text string) (objects []*Object) {
	t.Helper()
	roots, err := ParseAll([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	for _, root := range Split(roots...) {
		o, err := ParseObject(root.Encode())
		if err == nil {
			_, err = o.Validate()
		}
		if err != nil {
			t.Fatal(err)
		}
		objects = append(objects, o)
	}
	return objects
}

func withUID(uid, item string) string { return strings.Replace(item, "UID:u\n", uid+"\n", 1) }

func TestSplitGivesEachObjectItsZones(t *testing.T) {
	zones := outlookZone("Custom") + fixedZone("Unused", "+0700")
	text := file(zones, event("DTSTART;TZID=Custom:20270104T090000", "RRULE:FREQ=DAILY;COUNT=2"), withUID("", task("SUMMARY:no UID"))) +
		"\ufeff" + file(zones, event("RECURRENCE-ID;TZID=Custom:20270105T090000", "SUMMARY:second"))
	objects := split(t, text)
	if len(objects) != 2 || len(objects[0].Root.Components("VTIMEZONE")) != 1 || len(objects[1].Root.Children) != 1 {
		t.Fatalf("%d objects, the first is\n%s", len(objects), objects[0].Encode())
	}
	if got := describe(instances(t, objects[0], Range{}, nil)); got != "0104T0800, 0105T0800 second" {
		t.Error(got)
	}
	if again := split(t, text)[1].UID; again != objects[1].UID {
		t.Errorf("the generated UID was %s, and is now %s", objects[1].UID, again)
	}
}

func TestSplitKeepsTheNewestDuplicate(t *testing.T) {
	const early, late = ":20260101T000000Z", ":20260202T000000Z"
	master := func(lines ...string) string {
		return event(append(lines, "DTSTART"+saigon+"20270104T090000", "RRULE:FREQ=DAILY;COUNT=2")...)
	}
	for name, c := range map[string]struct{ old, newer string }{
		"SEQUENCE":      {"SEQUENCE:9\nDTSTAMP" + late, "SEQUENCE:10\nDTSTAMP" + early},
		"DTSTAMP":       {"DTSTAMP" + early + "\nLAST-MODIFIED" + late, "DTSTAMP" + late},
		"LAST-MODIFIED": {"LAST-MODIFIED" + early, "LAST-MODIFIED" + late},
	} {
		old := master(c.old, "SUMMARY:old") + event(c.old, "RECURRENCE-ID:20270105T020000Z", "SUMMARY:old")
		newer := master(c.newer, "SUMMARY:new") + event(c.newer, "RECURRENCE-ID"+saigon+"20270105T090000", "SUMMARY:new")
		for _, text := range []string{file(old, newer), file(newer, old, newer), file(newer) + file(old)} {
			objects := split(t, text)
			if got := describe(instances(t, objects[0], Range{}, nil)); len(objects) != 1 || len(objects[0].Items()) != 2 || got != "0104T0200 new, 0105T0200 new" {
				t.Errorf("%s: %d objects with %s", name, len(objects), got)
			}
		}
	}
}

func TestSplitKeepsUnrelatedEventsWithOneUID(t *testing.T) {
	first, second := event("DTSTART:20270104T020000Z"), event("DTSTART:20270105T020000Z")
	if objects := split(t, file(first, second, first, second)); len(objects) != 2 || objects[0].UID != "u" {
		t.Errorf("%d objects, the first with the UID %s", len(objects), objects[0].UID)
	}
}

func TestJoinerKeepsZonesWithOneNameApart(t *testing.T) {
	var j Joiner
	text := j.Begin(nil, "Work, mostly")
	offsets := []string{"+0700", "+0100", "+0700", "+0100", "+0300"}
	for i, offset := range offsets {
		item := withUID("UID:"+dayAfter(i), event("DTSTART;TZID=Customized Time Zone:20270104T090000"))
		text = j.Append(text, object(t, fixedZone("Customized Time Zone", offset), fixedZone("Asia/Tokyo", offset), item).Root)
	}
	text = j.End(text)
	var got []Instance
	for _, o := range split(t, string(text)) {
		got = append(got, instances(t, o, Range{}, nil)...)
	}
	if describe(got) != "0104T0200, 0104T0800, 0104T0200, 0104T0800, 0104T0600" || strings.Count(string(text), "BEGIN:VTIMEZONE") != 4 {
		t.Errorf("%s in\n%s", describe(got), text)
	}
}
