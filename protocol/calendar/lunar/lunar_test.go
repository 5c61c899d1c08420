package lunar

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/protocol/calendar"
)

func day(t *testing.T, text string) time.Time {
	t.Helper()
	parsed, err := time.Parse(time.DateOnly, text)
	if err != nil {
		t.Fatal(err)
	}
	return parsed
}

func TestKnownDates(t *testing.T) {
	for solar, want := range map[string]Date{
		// China's new year is a month later in 1985, and a day later in the other four years.
		"1968-01-29": {1968, 1, 1, false},
		"1985-01-21": {1985, 1, 1, false},
		"2007-02-17": {2007, 1, 1, false},
		"2030-02-02": {2030, 1, 1, false},
		"2053-02-18": {2053, 1, 1, false},

		"1945-09-02": {1945, 7, 26, false},
		"1975-04-30": {1975, 3, 20, false},
		"1985-03-21": {1985, 2, 1, true},
		"2000-01-01": {1999, 11, 25, false},
		"2020-05-23": {2020, 4, 1, true},
		"2023-03-22": {2023, 2, 1, true},
		"2024-02-09": {2023, 12, 30, false},
		"2025-01-28": {2024, 12, 29, false},
		"2025-07-25": {2025, 6, 1, true},
		"2026-02-17": {2026, 1, 1, false},
		"2026-04-26": {2026, 3, 10, false},
		"2027-02-06": {2027, 1, 1, false},
		"2033-12-22": {2033, 11, 1, true},
	} {
		if got := FromSolar(day(t, solar)); got != want {
			t.Errorf("%s: %v, want %v", solar, got, want)
		}
	}
}

func TestFromSolarUsesTheDayThatTheTimeShows(t *testing.T) {
	tet := time.Date(2027, 2, 6, 0, 30, 0, 0, time.FixedZone("", 7*3600))
	if local, utc := FromSolar(tet), FromSolar(tet.UTC()); local != (Date{2027, 1, 1, false}) || utc != (Date{2026, 12, 29, false}) {
		t.Errorf("%v, and in UTC %v", local, utc)
	}
}

func TestMonthsFollowEachOther(t *testing.T) {
	at := day(t, "1900-01-31")
	for last, leapMonths := FromSolar(at.AddDate(0, 0, -1)), 0; at.Year() <= LastYear; {
		first := FromSolar(at)
		next := Date{last.Year + last.Month/12, last.Month%12 + 1, 1, false}
		if first.Leap && !last.Leap {
			next, leapMonths = Date{last.Year, last.Month, 1, true}, leapMonths+1
		}
		if first != next || last.Day < 29 || last.Day > 30 {
			t.Fatalf("%v: %v follows %v", at, first, last)
		}
		if !first.Leap && !first.Anniversary(first.Year).Equal(at) {
			t.Fatalf("%v is on %v, and not on %v", first, at, first.Anniversary(first.Year))
		}
		if expected := (at.Year() - 1900) * 7 / 19; leapMonths < expected-1 || leapMonths > expected+2 { // the Metonic cycle
			t.Fatalf("%d leap months until %v", leapMonths, at)
		}
		if at = at.AddDate(0, 0, 29); FromSolar(at).Day == 30 {
			at = at.AddDate(0, 0, 1)
		}
		last = FromSolar(at.AddDate(0, 0, -1))
	}
}

func item(t *testing.T, lines string) *calendar.Component {
	t.Helper()
	root, err := calendar.Parse([]byte("BEGIN:VCALENDAR\nBEGIN:VEVENT\nUID:u\n" + lines + "\nEND:VEVENT\nEND:VCALENDAR\n"))
	if err != nil {
		t.Fatal(err)
	}
	return root.Children[0]
}

// starts returns the starts in UTC that another client would calculate.
func starts(t *testing.T, item *calendar.Component) (list []string) {
	t.Helper()
	o, err := calendar.ParseObject(calendar.NewCalendar(item).Encode())
	if err != nil {
		t.Fatal(err)
	}
	instances, err := o.Instances(calendar.Range{}, calendar.Options{})
	if err != nil {
		t.Fatal(err)
	}
	for _, in := range instances {
		list = append(list, strings.TrimSuffix(in.Start.Format("2006-01-02T15"), "T00"))
	}
	return list
}

func TestMakeYearly(t *testing.T) {
	for name, c := range map[string]struct {
		start string
		count int
		until time.Time
		want  string
	}{
		"Tết":        {";VALUE=DATE:20250129", 3, time.Time{}, "2025-01-29 2026-02-17 2027-02-06"},
		"day 30":     {";VALUE=DATE:20230121", 3, time.Time{}, "2023-01-21 2024-02-09 2025-01-28"},
		"leap month": {";VALUE=DATE:20230322", 2, time.Time{}, "2023-03-22 2024-03-10"},
		"until":      {";TZID=Asia/Ho_Chi_Minh:20250129T090000", 0, day(t, "2026-02-17"), "2025-01-29T02 2026-02-17T02"},
		"once":       {";VALUE=DATE:20250129", 1, time.Time{}, "2025-01-29"},
	} {
		e := item(t, "DTSTART"+c.start+"\nRRULE:FREQ=DAILY\nRDATE;VALUE=DATE:20400101")
		if err := MakeYearly(e, c.count, c.until); err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(starts(t, e), " "); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
		if count, until, ok := Yearly(e); !ok || count != c.count || !until.Equal(c.until) {
			t.Errorf("%s: Yearly returns %d, %v, %v", name, count, until, ok)
		}
		if ClearYearly(e); len(e.Props) != 2 {
			t.Errorf("%s: after ClearYearly:\n%s", name, e.Encode())
		}
	}
}

func TestALeapMonthRecursInTheOrdinaryMonthUntilTheLastYear(t *testing.T) {
	e := item(t, "DTSTART;VALUE=DATE:20040321") // 2023 has a leap month 2 again
	if err := MakeYearly(e, 0, time.Time{}); err != nil {
		t.Fatal(err)
	}
	list := starts(t, e)
	if len(list) != LastYear-2004+1 || FromSolar(day(t, list[0])) != (Date{2004, 2, 1, true}) {
		t.Fatal(list)
	}
	for i, text := range list[1:] {
		if got := FromSolar(day(t, text)); got != (Date{2005 + i, 2, 1, false}) {
			t.Errorf("%s is %v", text, got)
		}
	}
}

func TestAnotherClientsRecurrenceIsNotLunar(t *testing.T) {
	for name, change := range map[string]func(*calendar.Component){
		"a new rule":    func(e *calendar.Component) { e.Set("RRULE", "FREQ=WEEKLY") },
		"no recurrence": func(e *calendar.Component) { e.Remove("RDATE") },
		"no marker":     func(e *calendar.Component) { e.Remove(marker) },
	} {
		e := item(t, "DTSTART;VALUE=DATE:20250129")
		if err := MakeYearly(e, 3, time.Time{}); err != nil {
			t.Fatal(err)
		}
		change(e)
		_, _, ok := Yearly(e)
		dates := len(e.All("RDATE"))
		if ClearYearly(e); ok || len(e.All("RDATE")) != dates {
			t.Errorf("%s: Yearly returns %v; after ClearYearly:\n%s", name, ok, e.Encode())
		}
	}
}

func TestUnsupportedStartsAreRefused(t *testing.T) {
	for _, lines := range []string{"SUMMARY:no start", "DTSTART;VALUE=DATE:18991231", "DTSTART;VALUE=DATE:21010101"} {
		if err := MakeYearly(item(t, lines), 0, time.Time{}); !errors.Is(err, calendar.ErrObject) {
			t.Errorf("%s: %v", lines, err)
		}
	}
}
