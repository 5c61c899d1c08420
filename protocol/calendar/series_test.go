package calendar

import (
	"errors"
	"strings"
	"testing"
)

const (
	saigon  = ";TZID=Asia/Ho_Chi_Minh:"
	newYork = ";TZID=America/New_York:" // in 2027, 14 March has no 02:30, and 7 November has 01:30 twice
)

// fourDays is at 02:00 UTC from 4 to 7 January.
func fourDays(lines ...string) string {
	return event(append([]string{"DTSTART" + saigon + "20270104T090000", "DURATION:PT1H", "RRULE:FREQ=DAILY;COUNT=4"}, lines...)...)
}

// seriesCases are expanded with dates and floating times in UTC+7.
var seriesCases = []struct {
	name, want string
	components []string
}{
	{"EXDATE in any form", "0107T0200 1h", []string{fourDays("EXDATE"+saigon+"20270104T090000,", "EXDATE:20270105T020000Z", "EXDATE;VALUE=DATE:20270106", "EXDATE:")}},
	{"EXDATE at another time", "0104T0200 1h, 0105T0200 1h, 0106T0200 1h, 0107T0200 1h", []string{fourDays("EXDATE:20270105T090000Z")}},
	{"RDATE", "0101T0200 1h, 0104T0200 1h, 0105T0200 1h, 0106T0200 1h, 0107T0200 1h, 0109T0500 1h",
		[]string{fourDays("RDATE:20270109T050000Z,20270105T020000Z,20270110T050000Z,", "RDATE;VALUE=DATE:20270101", "EXDATE:20270110T050000Z")}},
	{"RDATE with periods", "0104T0200, 0105T0200 3h, 0106T0200 30m",
		[]string{event("DTSTART:20270104T020000Z", "RDATE;VALUE=PERIOD:20270105T020000Z/PT3H,20270106T020000Z/20270106T023000Z")}},
	{"override", "0101T0000 2h moved, 0104T0200 1h, 0106T0200 1h, 0107T0200 1h",
		[]string{event("RECURRENCE-ID:20270105T020000Z", "DTSTART:20270101T000000Z", "DTEND:20270101T020000Z", "SUMMARY:moved"), fourDays()}},
	{"override of an excluded instance", "0104T0200 1h, 0106T0200 1h, 0107T0200 1h",
		[]string{fourDays("EXDATE:20270105T020000Z"), event("RECURRENCE-ID:20270105T020000Z", "DTSTART:20270101T000000Z")}},
	{"overrides only", "0105T0300, 0106T0200", []string{event("RECURRENCE-ID:20270105T020000Z", "DTSTART:20270105T030000Z"), event("RECURRENCE-ID:20270106T020000Z")}},
	{"THISANDFUTURE", "0104T0200 1h, 0106T0300 one, 0115T0400 2h later, 0117T0400 2h later", []string{fourDays(),
		event("RECURRENCE-ID;RANGE=THISANDFUTURE"+saigon+"20270105T090000", "DTSTART:20270115T040000Z", "DURATION:PT2H", "SUMMARY:later"),
		event("RECURRENCE-ID:20270106T020000Z", "DTSTART:20270106T030000Z", "SUMMARY:one")}},
	{"THISANDFUTURE to whole days", "0104T0200 1h, 0105T0200 1h, 0105T1700 24h, 0106T1700 24h",
		[]string{fourDays(), event("RECURRENCE-ID;RANGE=THISANDFUTURE:20270106T020000Z", "DTSTART;VALUE=DATE:20270106")}},
	{"THISANDFUTURE from whole days", "0103T1700 24h, 0105T0200 1h, 0106T0200 1h", []string{event("DTSTART;VALUE=DATE:20270104", "RRULE:FREQ=DAILY;COUNT=3"),
		event("RECURRENCE-ID;RANGE=THISANDFUTURE;VALUE=DATE:20270105", "DTSTART"+saigon+"20270105T090000", "DURATION:PT1H")}},
	{"all day", "0103T1700 48h, 0117T1700 48h",
		[]string{event("DTSTART;VALUE=DATE:20270104", "DTEND;VALUE=DATE:20270106", "RRULE:FREQ=WEEKLY;UNTIL=20270118;BYHOUR=9", "EXDATE"+saigon+"20270111T000000")}},
	{"all day, without a length", "0103T1700 24h", []string{event("DTSTART;VALUE=DATE:20270104", "DTEND;VALUE=DATE:20270104")}},
	{"all day, with UNTIL in UTC", "0103T1700 24h, 0104T1700 24h", []string{event("DTSTART;VALUE=DATE:20270104", "RRULE:FREQ=DAILY;UNTIL=20270105T235959Z")}},
	{"all day, hourly", "0103T1700 24h, 0104T1700 24h", []string{event("DTSTART;VALUE=DATE:20270104", "RRULE:FREQ=HOURLY;INTERVAL=12;UNTIL=20270105")}},
	{"floating", "0104T0200 1h, 0105T0200 1h", []string{event("DTSTART:20270104T090000", "DTEND:20270104T100000", "RRULE:FREQ=DAILY;UNTIL=20270105T090000")}},
	{"unknown zone", "0104T0200", []string{event("DTSTART;TZID=Nowhere:20270104T090000")}},
	{"end before start", "0104T0200", []string{event("DTSTART:20270104T020000Z", "DTEND:20270104T010000Z")}},
	{"leap second", "0104T2359", []string{event("DTSTART:20270104T235960Z")}},
	{"gap", "0313T0730, 0314T0730, 0315T0630", []string{event("DTSTART"+newYork+"20270313T023000", "RRULE:FREQ=DAILY;COUNT=3")}},
	{"gap, hourly", "0314T0630, 0314T0730, 0314T0830", []string{event("DTSTART"+newYork+"20270314T013000", "RRULE:FREQ=HOURLY;COUNT=4")}},
	{"gap, excluded in UTC", "0313T0730", []string{event("DTSTART"+newYork+"20270313T023000", "RRULE:FREQ=DAILY;COUNT=2", "EXDATE:20270314T073000Z")}},
	{"gap, just after UNTIL", "0313T0730", []string{event("DTSTART"+newYork+"20270313T023000", "RRULE:FREQ=DAILY;UNTIL=20270314T072959Z")}},
	{"repeat", "1106T0530, 1107T0530, 1108T0630", []string{event("DTSTART"+newYork+"20271106T013000", "RRULE:FREQ=DAILY;COUNT=3")}},
	{"repeat, with UNTIL in it", "1106T0530, 1107T0530", []string{event("DTSTART"+newYork+"20271106T013000", "RRULE:FREQ=DAILY;UNTIL=20271107T061000Z")}},
	{"DURATION is nominal", "0312T1400 24h, 0313T1400 23h", []string{event("DTSTART"+newYork+"20270312T090000", "DURATION:P1D", "RRULE:FREQ=DAILY;COUNT=2")}},
	{"DTEND is exact", "0312T1400 24h, 0313T1400 24h",
		[]string{event("DTSTART"+newYork+"20270312T090000", "DTEND"+newYork+"20270313T090000", "RRULE:FREQ=DAILY;COUNT=2")}},
	{"an end in the repeated hour", "1106T0430 2h, 1107T0430 2h", []string{event("DTSTART"+newYork+"20271106T003000", "DURATION:PT2H", "RRULE:FREQ=DAILY;COUNT=2")}},
	{"Windows name", "0104T0200", []string{event("DTSTART;TZID=SE Asia Standard Time:20270104T090000")}},
	{"Windows name with summer time", "0313T1700, 0314T1600", []string{event("DTSTART;TZID=Pacific Standard Time:20270313T090000", "RRULE:FREQ=DAILY;COUNT=2")}},
	{"vendor prefix", "0104T0800", []string{event("DTSTART;TZID=/mozilla.org/20070129_1/Europe/Berlin:20270104T090000")}},
	{"Outlook's zone", "0327T0800, 0328T0700",
		[]string{outlookZone(`(UTC+01:00) Amsterdam\, Berlin`), event(`DTSTART;TZID="(UTC+01:00) Amsterdam, Berlin":20270327T090000`, "RRULE:FREQ=DAILY;COUNT=2")}},
	{"IANA name before VTIMEZONE", "0704T0700", []string{fixedZone("Europe/Berlin", "+0100"), event("DTSTART;TZID=Europe/Berlin:20270704T090000")}},
	{"VTIMEZONE before abbreviation", "0703T2300", []string{fixedZone("EST", "+1000"), event("DTSTART;TZID=EST:20270704T090000")}},
	{"task with a due date", "0104T0200, 0111T0200", []string{task("DUE:20270104T020000Z", "RRULE:FREQ=WEEKLY;COUNT=2")}},
	{"task with a start", "0104T0200 48h, 0111T0200 48h", []string{task("DTSTART:20270104T020000Z", "DUE:20270106T020000Z", "RRULE:FREQ=WEEKLY;COUNT=2")}},
}

func TestSeries(t *testing.T) {
	for _, c := range seriesCases {
		t.Run(c.name, func(t *testing.T) {
			o := object(t, c.components...)
			if _, err := o.Validate(); err != nil {
				t.Fatal(err)
			}
			checkConsistency(t, o)
			if got := describe(instances(t, o, Range{}, Location("Asia/Ho_Chi_Minh"))); got != c.want {
				t.Fatalf("\n got %s\nwant %s", got, c.want)
			}
		})
	}
}

func TestOverridingChangesNoInstance(t *testing.T) {
	for _, c := range seriesCases {
		o := object(t, c.components...)
		before := instances(t, o, Range{}, nil)
		x, err := o.Index()
		if err != nil {
			t.Fatal(err)
		}
		for _, in := range before {
			if item := x.Override(in.ID); item == nil || item != x.Item(in.ID) || !in.ID.IsZero() && item.Prop("RRULE") != nil {
				t.Errorf("%s: the override of %v is %v", c.name, in.ID, item)
			}
		}
		if x.Override(timeOf(t, "20260101T000000Z", "")) != nil {
			t.Errorf("%s: an instance that does not exist got an override", c.name)
		}
		if o, err = ParseObject(o.Encode()); err != nil {
			t.Fatal(err)
		}
		if got, want := describe(instances(t, o, Range{}, nil)), describe(before); got != want {
			t.Errorf("%s:\n got %s\nwant %s", c.name, got, want)
		}
	}
}

// RFC 4791 §9.9: a range includes its start and not its end.
func TestOverlaps(t *testing.T) {
	day := between(t, "20270105", "20270106")
	for component, want := range map[string]bool{
		event("DTSTART:20270104T230000Z", "DURATION:PT1H"):                           false,
		event("DTSTART:20270104T230000Z", "DURATION:PT1H1S"):                         true,
		event("DTSTART:20270105T000000Z"):                                            true,
		event("DTSTART:20270106T000000Z"):                                            false,
		event("DTSTART;VALUE=DATE:20270104"):                                         false,
		event("DTSTART;VALUE=DATE:19501201", "DURATION:P40D", "RRULE:FREQ=YEARLY"):   true,
		event("DTSTART:20260101T000000Z", "RDATE;VALUE=PERIOD:20261201T000000Z/P6W"): true,
		task("SUMMARY:some day"):                                                     true,
	} {
		if got, err := object(t, component).Overlaps(day, Options{}); got != want || err != nil {
			t.Errorf("%v, %v for\n%s", got, err, component)
		}
	}
}

func TestRangeOfASeries(t *testing.T) {
	for rule, end := range map[string]string{"COUNT=3": "20270107", "UNTIL=20270301T000000Z": "20270301", "INTERVAL=2": "00010101"} {
		r, err := object(t, event("DTSTART:20270104T120000Z", "RRULE:FREQ=DAILY;"+rule)).Validate()
		if err != nil || r.Start.Format(dateLayout) != "20270103" || r.End.Format(dateLayout) != end {
			t.Errorf("%s: %v, %v", rule, r, err)
		}
	}
}

func TestInvalidObjectsAreRefused(t *testing.T) {
	const start = "DTSTART:20270104T020000Z"
	for components, want := range map[string]error{
		event("SUMMARY:no start"):                                   ErrObject,
		event(start) + event(start):                                 ErrObject,
		event(start) + task(start):                                  ErrObject,
		event(start) + strings.Replace(event(start), ":u", ":v", 1): ErrObject,
		strings.Replace(event(start), ":u", ": ", 1):                ErrObject,
		outlookZone("only"):                                         ErrObject,
		event("RECURRENCE-ID:00010101T000000"):                      ErrObject,
		event("DTSTART:20270230T020000Z"):                           ErrSyntax,
		event(start, "DTEND:tomorrow"):                              ErrSyntax,
		event(start, "DURATION:1 hour"):                             ErrSyntax,
		event(start, "EXDATE:2027"):                                 ErrSyntax,
		event(start, "RDATE:2027"):                                  ErrSyntax,
		event(start, "RRULE:DAILY"):                                 ErrSyntax,
	} {
		o, err := ParseObject([]byte(file(components)))
		if err == nil {
			_, err = o.Validate()
		}
		if !errors.Is(err, want) {
			t.Errorf("%v, want %v, for\n%s", err, want, components)
		}
	}
}
