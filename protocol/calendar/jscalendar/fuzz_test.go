package jscalendar

import (
	"encoding/json"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/protocol/calendar"
)

// checkUpdate checks that writing back what was read changes nothing, and that a change of one
// property changes no other. It reports whether the text is a valid event.
func checkUpdate(t *testing.T, text string) bool {
	o, err := calendar.ParseObject([]byte(text))
	if err != nil || o.Type != calendar.Event {
		return false
	}
	if _, err := o.Validate(); err != nil {
		return false
	}
	s, before := Open(o, budget()), string(o.Encode())
	event := parseJSON(string(must(json.Marshal(s.Event()))))
	if err := s.Update(event); err != nil || string(o.Encode()) != before {
		t.Fatalf("%v\nbefore:\n%s\nafter:\n%s", err, before, o.Encode())
	}
	event["color"] = "teal"
	if err := s.Update(event); err != nil {
		t.Fatalf("%v in\n%s", err, before)
	}
	if got, want := reopen(t, s).Base(), without(event, "recurrenceOverrides"); !equal(got, want) {
		t.Fatalf("the difference is %v\nbefore:\n%s\nafter:\n%s", diff(want, got), before, o.Encode())
	}
	return true
}

func FuzzUpdate(f *testing.F) {
	f.Add(foreign)
	f.Add(ics(exceptional, third, ranged))
	f.Add(ics("RECURRENCE-ID:20270106T090000Z ATTENDEE:a ATTENDEE:a", "RECURRENCE-ID;TZID=Unknown:20270107T090000 ORGANIZER:mailto:a"))
	f.Add(ics(`DTSTART:20270104T090000 CONFERENCE:x LOCATION: LOCATION:b JSPROP;JSPTR=locations/x:{} JSPROP;JSPTR=a:[1] PRIORITY:77 SEQUENCE:2`))
	f.Fuzz(func(t *testing.T, text string) { checkUpdate(t, text) })
}

// randomEvent returns a short series in March 2027, with the oddities of real clients.
func randomEvent(r *rand.Rand) string {
	one := func(choices string) string {
		list := strings.Split(choices, "|")
		return list[r.IntN(len(list))] + " "
	}
	kind := r.IntN(4)
	timeOn := func(day, hour string) string {
		return []string{";TZID=Europe/Berlin:", ":", ":", ";VALUE=DATE:"}[kind] + "202703" + day + []string{hour, hour + "Z", hour, ""}[kind]
	}
	details := func() string {
		return one("|DURATION:PT1H|DURATION:P1D") + one("|SUMMARY:a|SUMMARY:b") + one("|LOCATION:|LOCATION:a LOCATION:b") + one("|STATUS:CANCELLED|CLASS:X") +
			one("|ORGANIZER:mailto:a@x|ORGANIZER:") + one("|ATTENDEE:a@x ATTENDEE:MAILTO:A@x|ATTENDEE;JSID=p;PARTSTAT=X:urn:p") +
			one(`|JSPROP;JSPTR=participants/p/language:"vi"|JSPROP;JSPTR=locations/l:{"name":"c"}|JSPROP;JSPTR=locale:"vi"`) +
			one("|BEGIN:VALARM TRIGGER:-PT1M END:VALARM|BEGIN:VALARM END:VALARM")
	}
	items := []string{"DTSTART" + timeOn("24", "T090000") + " " + one("RRULE:FREQ=DAILY;COUNT=7|RRULE:FREQ=DAILY;INTERVAL=2;UNTIL=20270330|RRULE:FREQ=WEEKLY;BYDAY=WE,SU;COUNT=3|") +
		one("|EXDATE"+timeOn("26", "T090000")+"|EXDATE"+timeOn("24", "T090000")) + one("|RDATE"+timeOn("27", "T150000")+"|RDATE"+timeOn("22", "T090000")) + details()}
	for _, day := range []string{"24", "26", "28"} {
		if r.IntN(3) == 0 {
			items = append(items, "RECURRENCE-ID"+strings.TrimSpace(one("||;RANGE=THISANDFUTURE"))+timeOn(day, "T090000")+" DTSTART"+timeOn(day, "T110000")+" "+details())
		}
	}
	return ics(items[min(r.IntN(8)/7, len(items)-1):]...)
}

// instancesOf returns the instances of some series by their recurrence ids, without what a split changes.
func instancesOf(t *testing.T, list ...*Series) map[time.Time]Object {
	all := map[time.Time]Object{}
	for _, s := range slices.DeleteFunc(list, func(s *Series) bool { return s == nil }) {
		s = reopen(t, s)
		for _, in := range must(s.Object.Instances(calendar.Range{}, calendar.Options{})) {
			id, event := in.Local.Wall, s.Base()
			if !in.ID.IsZero() {
				id = s.RecurrenceID(in.ID)
				event, _, _ = s.Instance(id, nil)
			}
			if event == nil || all[id] != nil {
				t.Fatalf("the instance %v is missing or repeated in\n%s", id, s.Object.Encode())
			}
			all[id] = without(event, slices.Concat(seriesNames, []string{"uid"})...)
			all[id]["duration"] = in.End.Sub(in.Start).String() // a day can be written as hours
		}
	}
	return all
}

func TestRandomEvents(t *testing.T) {
	r := rand.New(rand.NewPCG(38, 1))
	for range 60 {
		text := randomEvent(r)
		if !checkUpdate(t, text) {
			t.Fatalf("not valid:\n%s", text)
		}
		if !open(text).Object.IsRecurring() {
			continue
		}
		before := instancesOf(t, open(text))
		for _, id := range slices.SortedFunc(maps.Keys(before), time.Time.Compare) {
			head, tail, err := open(text).Split(id, "new")
			if err != nil || !equal(instancesOf(t, head, tail), before) {
				t.Fatalf("the split at %v changed the instances of\n%s\n%v\n%v\n%v", id, text, err, before, instancesOf(t, head, tail))
			}
			s, others := open(text), maps.Clone(before)
			delete(others, id)
			if !must(s.Exclude(id)) {
				s = nil
			}
			if !equal(instancesOf(t, s), others) {
				t.Fatalf("excluding %v changed other instances of\n%s", id, text)
			}
		}
	}
}
