package jscalendar

import (
	"cmp"
	"slices"
	"strings"
	"testing"
)

const (
	berlin = "DTSTART;TZID=Europe/Berlin:20270104T090000 DURATION:PT1H "
	// exceptional has no second instance, and a title on its third.
	exceptional = berlin + "RRULE:FREQ=WEEKLY;BYDAY=MO;COUNT=4 EXDATE;TZID=Europe/Berlin:20270111T090000"
	third       = "RECURRENCE-ID:20270118T080000Z DTSTART;TZID=Europe/Berlin:20270118T090000 DURATION:PT1H SUMMARY:x X-KEPT:1"
	lunarRule   = `"recurrenceRule": {"frequency": "yearly", "rscale": "quorumail:vietnamese", "count": 4}`
	tet         = `"start": "2027-02-06T00:00:00", "showWithoutTime": true, ` + lunarRule
)

func TestExceptionsFollowTheSeries(t *testing.T) {
	for name, c := range map[string]struct{ patch, want string }{
		"another time":   {`"start": "2027-01-04T11:00:00"`, "0104T11 0118T11x 0125T11"},
		"another day":    {`"start": "2027-01-05T08:00:00", "recurrenceRule/byDay": [{"day": "tu"}]`, "0105T08 0119T08x 0126T08"},
		"an earlier one": {`"start": "2026-12-28T09:00:00"`, "261228T09 0104T09 0118T09x"},
		"another zone":   {`"timeZone": "Asia/Tokyo"`, "0104T09 0118T09x 0125T09"},
		"all day":        {`"start": "2027-01-04T00:00:00", "showWithoutTime": true, "duration": "P1D", "timeZone": null`, "0104T00 0118T00x 0125T00"},
		"more days":      {`"recurrenceRule/byDay": [{"day": "mo"}, {"day": "fr"}], "recurrenceRule/count": 5`, "0104T09 0108T09 0115T09 0118T09x"},
		"moved by the client": {`"start": "2027-01-04T11:00:00", "recurrenceOverrides": {"2027-01-11T11:00:00": {"excluded": true}, "2027-01-18T11:00:00": {"title": "x"}}`,
			"0104T11 0118T11x 0125T11"},
		"shorter": {`"recurrenceRule/count": 2`, "0104T09"},
		"no rule": {`"recurrenceRule": null`, "0104T09"},
	} {
		t.Run(name, func(t *testing.T) {
			s := update(t, open(ics(exceptional, third)), c.patch)
			if checkAgenda(t, s, c.want); slices.Contains(lines(s), "X-KEPT:1") != strings.Contains(c.want, "x") {
				t.Errorf("the override was not kept:\n%s", s.Object.Encode())
			}
		})
	}
}

func TestAnotherTimeKeepsTheLastInstance(t *testing.T) {
	checkAgenda(t, update(t, open(ics(berlin+"RRULE:FREQ=DAILY;UNTIL=20270105T080000Z")), `"start": "2027-01-04T11:00:00"`), "0104T11 0105T11")
	checkAgenda(t, update(t, open(ics(berlin+"RRULE:FREQ=DAILY;UNTIL=20270106T075959Z")), `"start": "2027-01-04T07:00:00"`), "0104T07 0105T07")
}

func TestLunarSeries(t *testing.T) {
	s := create(t, tet)
	checkAgenda(t, s, "0206T00 280126T00 290213T00 300202T00")
	must(s.Exclude(at("2028-01-26T00")))
	event, _, err := s.Instance(at("2029-02-13T00"), nil)
	if err := cmp.Or(err, s.UpdateInstance(at("2029-02-13T00"), patched(event, Object{"title": "x"}))); err != nil {
		t.Fatal(err)
	}
	s = reopen(t, s)
	checkJSON(t, object(s.Event()["recurrenceOverrides"]), `{"2028-01-26T00:00:00": {"excluded": true}, "2029-02-13T00:00:00": {"title": "x"}}`)
	s = update(t, s, `"start": "2027-02-07T00:00:00"`)
	checkAgenda(t, s, "0207T00 290214T00x 300203T00")
	checkAgenda(t, update(t, s, `"recurrenceRule": null`), "0207T00")
}

const ranged = "RECURRENCE-ID;RANGE=THISANDFUTURE;TZID=Europe/Berlin:20270105T090000 DTSTART;TZID=Europe/Berlin:20270105T100000 DURATION:PT1H SUMMARY:r"

func TestInstancesOfARange(t *testing.T) {
	for id, want := range map[string]string{"2027-01-05T09": "0104T09 0105T10x 0106T10r 0107T10r", "2027-01-06T09": "0104T09 0105T10r 0106T10x 0107T10r"} {
		text := ics(berlin+"RRULE:FREQ=DAILY;COUNT=4", ranged)
		s := open(text)
		event, _, err := s.Instance(at(id), nil)
		if err := cmp.Or(err, s.UpdateInstance(at(id), patched(event, Object{"title": "x"}))); err != nil {
			t.Fatal(err)
		}
		checkAgenda(t, reopen(t, s), want)
		s = open(text)
		must(s.Exclude(at(id)))
		checkAgenda(t, reopen(t, s), strings.Join(slices.DeleteFunc(strings.Fields(want), func(in string) bool { return strings.HasSuffix(in, "x") }), " "))
	}
}

func TestSingleInstancesWithoutAMaster(t *testing.T) {
	s := update(t, open(ics(third, strings.ReplaceAll(third, "0118", "0125"))), `"title": "y"`)
	checkAgenda(t, s, "0118T09y 0125T09y")
	if !must(s.Exclude(at("2027-01-18T08"))) || must(s.Exclude(at("2027-01-25T08"))) {
		t.Error("the wrong exclusion ended the series")
	}
}

func TestSplit(t *testing.T) {
	const extra = " RDATE;TZID=Europe/Berlin:20270106T090000,20270120T090000"
	for name, c := range map[string]struct{ text, id, patch, head, tail string }{
		"count":            {ics(exceptional+extra, third), "2027-01-18T09", `"start": "2027-01-18T11:00:00"`, "0104T09 0106T09", "0118T11x 0120T11 0125T11"},
		"at an override":   {ics(exceptional, third), "2027-01-18T09", `"title": "y"`, "0104T09", "0118T09y 0125T09y"},
		"at an added date": {ics(exceptional+extra, third), "2027-01-06T09", `"title": "y"`, "0104T09", "0106T09y 0118T09x 0120T09y 0125T09y"},
		"after the rule":   {ics(berlin + "RRULE:FREQ=DAILY;COUNT=2" + extra), "2027-01-20T09", `"start": "2027-01-21T09:00:00"`, "0104T09 0105T09 0106T09", "0121T09"},
		"only dates":       {ics(berlin + extra), "2027-01-06T09", `"title": "y"`, "0104T09", "0106T09y 0120T09y"},
		"until":            {ics(berlin + "RRULE:FREQ=DAILY;UNTIL=20270107T080000Z"), "2027-01-06T09", `"start": "2027-01-06T10:00:00"`, "0104T09 0105T09", "0106T10 0107T10"},
		"hourly":           {ics(berlin + "RRULE:FREQ=HOURLY;UNTIL=20270104T110000Z"), "2027-01-04T11", `"title": "y"`, "0104T09 0104T10", "0104T11y 0104T12y"},
		"all day":          {ics("DTSTART;VALUE=DATE:20270104 RRULE:FREQ=DAILY;UNTIL=20270106"), "2027-01-05T00", `"title": "y"`, "0104T00", "0105T00y 0106T00y"},
		"another weekday": {ics(berlin + "RRULE:FREQ=WEEKLY;BYDAY=MO;COUNT=3"), "2027-01-11T09",
			`"start": "2027-01-12T09:00:00", "recurrenceRule/byDay": [{"day": "tu"}]`, "0104T09", "0112T09 0119T09"},
		"no more rule":     {ics(exceptional, third), "2027-01-18T09", `"recurrenceRule": null`, "0104T09", "0118T09x"},
		"the first":        {ics(exceptional, third), "2027-01-04T09", `"title": "y"`, "", "0104T09y 0118T09x 0125T09y"},
		"the first left":   {ics(berlin + "RRULE:FREQ=DAILY;COUNT=3 EXDATE:20270104T080000Z"), "2027-01-05T09", `"title": "y"`, "", "0105T09y 0106T09y"},
		"inside a range":   {ics(berlin+"RRULE:FREQ=DAILY;COUNT=4", ranged), "2027-01-06T09", `"start": "2027-01-06T12:00:00"`, "0104T09 0105T10r", "0106T12r 0107T12r"},
		"lunar":            {string(create(t, tet).Object.Encode()), "2029-02-13T00", `"title": "y"`, "0206T00 280126T00", "290213T00y 300202T00y"},
		"lunar, and moved": {string(create(t, tet).Object.Encode()), "2029-02-13T00", `"start": "2029-02-14T00:00:00"`, "0206T00 280126T00", "290214T00 300203T00"},
	} {
		t.Run(name, func(t *testing.T) {
			s := open(c.text)
			old, _, err := s.Instance(at(c.id), nil)
			head, tail, splitErr := s.Split(at(c.id), "new")
			if err := cmp.Or(err, splitErr); err != nil {
				t.Fatal(err)
			}
			put(old, "recurrenceRule", s.Base()["recurrenceRule"])
			if err := tail.UpdateFollowing(at(c.id), old, patched(old, parseJSON("{"+c.patch+"}"))); err != nil {
				t.Fatal(err)
			}
			checkAgenda(t, reopen(t, tail), c.tail)
			if (head == nil) != (c.head == "") || (tail.Object.UID == "u") != (head == nil) {
				t.Fatalf("the head is %v, and the tail has the UID %s", head, tail.Object.UID)
			} else if head != nil {
				checkAgenda(t, reopen(t, head), c.head)
			}
		})
	}
}
