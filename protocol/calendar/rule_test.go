package calendar

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"
)

// summarize writes wall times briefly: a year or a month only when it changes, three or more
// consecutive days as a range, and the time unless it is 09:00.
func summarize(list []Instance) string {
	var parts []string
	var last time.Time
	follows := func(i int) bool {
		return i > 0 && i < len(list) && list[i].Local.Wall.Day() > 1 && list[i].Local.Wall.Sub(list[i-1].Local.Wall) == 24*time.Hour
	}
	for i, in := range list {
		t, layout := in.Local.Wall, " 2"
		switch {
		case follows(i) && follows(i+1):
			continue
		case follows(i) && follows(i-1):
			layout = "-2"
		case t.Year() != last.Year():
			layout = " 2006 Jan 2"
		case t.Month() != last.Month():
			layout = " Jan 2"
		case t.Day() == last.Day():
			layout = ""
		}
		if last = t; t.Hour() != 9 || t.Minute() != 0 {
			layout += " 15:04"
		}
		parts = append(parts, t.Format(layout))
	}
	return strings.TrimSpace(strings.Join(parts, ""))
}

// RFC 5545 §3.8.5.3: all examples. Of a rule without an end, the instances before end are compared.
func TestExamplesOfTheRFC(t *testing.T) {
	const januaries = "1998 Jan 1-31 1999 Jan 1-31 2000 Jan 1-31"
	const fiveWeeks = "1997 Sep 2 4 9 11 16 18 23 25 30 Oct 2"
	workday := " 09:20 09:40"
	for hour := 10; hour <= 16; hour++ {
		workday += fmt.Sprintf(" %d:00 %[1]d:20 %[1]d:40", hour)
	}
	for _, c := range []struct{ start, rule, end, want string }{
		{"19970902", "DAILY;COUNT=10", "", "1997 Sep 2-11"},
		{"19970902", "DAILY;UNTIL=19971224T000000Z", "", "1997 Sep 2-30 Oct 1-31 Nov 1-30 Dec 1-23"},
		{"19970902", "DAILY;INTERVAL=2", "19971007", "1997 Sep 2 4 6 8 10 12 14 16 18 20 22 24 26 28 30 Oct 2 4 6"},
		{"19970902", "DAILY;INTERVAL=10;COUNT=5", "", "1997 Sep 2 12 22 Oct 2 12"},
		{"19980101", "YEARLY;UNTIL=20000131T140000Z;BYMONTH=1;BYDAY=SU,MO,TU,WE,TH,FR,SA", "", januaries},
		{"19980101", "DAILY;UNTIL=20000131T140000Z;BYMONTH=1", "", januaries},
		{"19970902", "WEEKLY;COUNT=10", "", "1997 Sep 2 9 16 23 30 Oct 7 14 21 28 Nov 4"},
		{"19970902", "WEEKLY;UNTIL=19971224T000000Z", "", "1997 Sep 2 9 16 23 30 Oct 7 14 21 28 Nov 4 11 18 25 Dec 2 9 16 23"},
		{"19970902", "WEEKLY;INTERVAL=2;WKST=SU", "19980218", "1997 Sep 2 16 30 Oct 14 28 Nov 11 25 Dec 9 23 1998 Jan 6 20 Feb 3 17"},
		{"19970902", "WEEKLY;UNTIL=19971007T000000Z;WKST=SU;BYDAY=TU,TH", "", fiveWeeks},
		{"19970902", "WEEKLY;COUNT=10;WKST=SU;BYDAY=TU,TH", "", fiveWeeks},
		{"19970901", "WEEKLY;INTERVAL=2;UNTIL=19971224T000000Z;WKST=SU;BYDAY=MO,WE,FR", "",
			"1997 Sep 1 3 5 15 17 19 29 Oct 1 3 13 15 17 27 29 31 Nov 10 12 14 24 26 28 Dec 8 10 12 22"},
		{"19970902", "WEEKLY;INTERVAL=2;COUNT=8;WKST=SU;BYDAY=TU,TH", "", "1997 Sep 2 4 16 18 30 Oct 2 14 16"},
		{"19970905", "MONTHLY;COUNT=10;BYDAY=1FR", "", "1997 Sep 5 Oct 3 Nov 7 Dec 5 1998 Jan 2 Feb 6 Mar 6 Apr 3 May 1 Jun 5"},
		{"19970905", "MONTHLY;UNTIL=19971224T000000Z;BYDAY=1FR", "", "1997 Sep 5 Oct 3 Nov 7 Dec 5"},
		{"19970907", "MONTHLY;INTERVAL=2;COUNT=10;BYDAY=1SU,-1SU", "", "1997 Sep 7 28 Nov 2 30 1998 Jan 4 25 Mar 1 29 May 3 31"},
		{"19970922", "MONTHLY;COUNT=6;BYDAY=-2MO", "", "1997 Sep 22 Oct 20 Nov 17 Dec 22 1998 Jan 19 Feb 16"},
		{"19970928", "MONTHLY;BYMONTHDAY=-3", "19980301", "1997 Sep 28 Oct 29 Nov 28 Dec 29 1998 Jan 29 Feb 26"},
		{"19970902", "MONTHLY;COUNT=10;BYMONTHDAY=2,15", "", "1997 Sep 2 15 Oct 2 15 Nov 2 15 Dec 2 15 1998 Jan 2 15"},
		{"19970930", "MONTHLY;COUNT=10;BYMONTHDAY=1,-1", "", "1997 Sep 30 Oct 1 31 Nov 1 30 Dec 1 31 1998 Jan 1 31 Feb 1"},
		{"19970910", "MONTHLY;INTERVAL=18;COUNT=10;BYMONTHDAY=10,11,12,13,14,15", "", "1997 Sep 10-15 1999 Mar 10-13"},
		{"19970902", "MONTHLY;INTERVAL=2;BYDAY=TU", "19980401", "1997 Sep 2 9 16 23 30 Nov 4 11 18 25 1998 Jan 6 13 20 27 Mar 3 10 17 24 31"},
		{"19970610", "YEARLY;COUNT=10;BYMONTH=6,7", "", "1997 Jun 10 Jul 10 1998 Jun 10 Jul 10 1999 Jun 10 Jul 10 2000 Jun 10 Jul 10 2001 Jun 10 Jul 10"},
		{"19970310", "YEARLY;INTERVAL=2;COUNT=10;BYMONTH=1,2,3", "", "1997 Mar 10 1999 Jan 10 Feb 10 Mar 10 2001 Jan 10 Feb 10 Mar 10 2003 Jan 10 Feb 10 Mar 10"},
		{"19970101", "YEARLY;INTERVAL=3;COUNT=10;BYYEARDAY=1,100,200", "", "1997 Jan 1 Apr 10 Jul 19 2000 Jan 1 Apr 9 Jul 18 2003 Jan 1 Apr 10 Jul 19 2006 Jan 1"},
		{"19970519", "YEARLY;BYDAY=20MO", "20000101", "1997 May 19 1998 May 18 1999 May 17"},
		{"19970512", "YEARLY;BYWEEKNO=20;BYDAY=MO", "20000101", "1997 May 12 1998 May 11 1999 May 17"},
		{"19970313", "YEARLY;BYMONTH=3;BYDAY=TH", "20000101", "1997 Mar 13 20 27 1998 Mar 5 12 19 26 1999 Mar 4 11 18 25"},
		{"19970605", "YEARLY;BYDAY=TH;BYMONTH=6,7,8", "19990101", "1997 Jun 5 12 19 26 Jul 3 10 17 24 31 Aug 7 14 21 28 1998 Jun 4 11 18 25 Jul 2 9 16 23 30 Aug 6 13 20 27"},
		{"19970902", "MONTHLY;BYDAY=FR;BYMONTHDAY=13\nEXDATE;TZID=America/New_York:19970902T090000", "20010101", "1998 Feb 13 Mar 13 Nov 13 1999 Aug 13 2000 Oct 13"},
		{"19970913", "MONTHLY;BYDAY=SA;BYMONTHDAY=7,8,9,10,11,12,13", "19980701", "1997 Sep 13 Oct 11 Nov 8 Dec 13 1998 Jan 10 Feb 7 Mar 7 Apr 11 May 9 Jun 13"},
		{"19961105", "YEARLY;INTERVAL=4;BYMONTH=11;BYDAY=TU;BYMONTHDAY=2,3,4,5,6,7,8", "20050101", "1996 Nov 5 2000 Nov 7 2004 Nov 2"},
		{"19970904", "MONTHLY;COUNT=3;BYDAY=TU,WE,TH;BYSETPOS=3", "", "1997 Sep 4 Oct 7 Nov 6"},
		{"19970929", "MONTHLY;BYDAY=MO,TU,WE,TH,FR;BYSETPOS=-2", "19980401", "1997 Sep 29 Oct 30 Nov 27 Dec 30 1998 Jan 29 Feb 26 Mar 30"},
		// The RFC writes 17:00 in UTC here, but its title and its result mean 17:00 in New York.
		{"19970902", "HOURLY;INTERVAL=3;UNTIL=19970902T210000Z", "", "1997 Sep 2 12:00 15:00"},
		{"19970902", "MINUTELY;INTERVAL=15;COUNT=6", "", "1997 Sep 2 09:15 09:30 09:45 10:00 10:15"},
		{"19970902", "MINUTELY;INTERVAL=90;COUNT=4", "", "1997 Sep 2 10:30 12:00 13:30"},
		{"19970902", "DAILY;BYHOUR=9,10,11,12,13,14,15,16;BYMINUTE=0,20,40", "19970904", "1997 Sep 2" + workday + " 3" + workday},
		{"19970902", "MINUTELY;INTERVAL=20;BYHOUR=9,10,11,12,13,14,15,16", "19970904", "1997 Sep 2" + workday + " 3" + workday},
		{"19970805", "WEEKLY;INTERVAL=2;COUNT=4;BYDAY=TU,SU;WKST=MO", "", "1997 Aug 5 10 19 24"},
		{"19970805", "WEEKLY;INTERVAL=2;COUNT=4;BYDAY=TU,SU;WKST=SU", "", "1997 Aug 5 17 19 31"},
		{"20070115", "MONTHLY;BYMONTHDAY=15,30;COUNT=5", "", "2007 Jan 15 30 Feb 15 Mar 15 30"},

		// The cases in which python3-dateutil is no reference: see TestAgreesWithDateutil.
		{"19970902", "WEEKLY;BYDAY=FR;COUNT=3", "", "1997 Sep 2 5 12"},
		{"19970902", "MONTHLY;BYDAY=-1MO,TU;COUNT=7", "", "1997 Sep 2 9 16 23 29 30 Oct 7"},
		{"19970903", "WEEKLY;BYDAY=MO,WE,FR;BYSETPOS=2;COUNT=3", "", "1997 Sep 3 10 17"},
		{"19970512", "YEARLY;BYWEEKNO=20;COUNT=3", "", "1997 May 12 1998 May 11 1999 May 17"},
		{"20190101", "YEARLY;BYWEEKNO=-53;BYDAY=MO;COUNT=3", "", "2019 Jan 1 Dec 30 2025 Dec 29"},
		{"20210102", "YEARLY;BYWEEKNO=53;BYDAY=SA;COUNT=2", "", "2021 Jan 2 2027 Jan 2"},
	} {
		o := object(t, event("DTSTART;TZID=America/New_York:"+c.start+"T090000", "RRULE:FREQ="+c.rule))
		var r Range
		if c.end != "" {
			r.End = timeOf(t, c.end, "").Wall
		}
		if got := summarize(instances(t, o, r, nil)); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", c.rule, got, c.want)
		}
		if _, err := o.Validate(); err != nil {
			t.Errorf("%s: %v", c.rule, err)
		}
	}
}

// Package time is the reference for the week numbers that python3-dateutil gets wrong.
func TestWeekNumbersAtTheTurnOfTheYear(t *testing.T) {
	for _, number := range []int{1, 52, 53, -1, -52, -53} {
		var want []Instance
		for day := time.Date(2000, 1, 1, 9, 0, 0, 0, time.UTC); day.Year() < 2030; day = day.AddDate(0, 0, 1) {
			year, week := day.ISOWeek()
			if _, weeks := time.Date(year, 12, 28, 0, 0, 0, 0, time.UTC).ISOWeek(); week == number || week-weeks-1 == number {
				want = append(want, Instance{Local: Time{Wall: day}})
			}
		}
		o := object(t, event("DTSTART:19990601T090000", fmt.Sprint("RRULE:FREQ=YEARLY;BYDAY=MO,TU,WE,TH,FR,SA,SU;BYWEEKNO=", number)))
		if got := summarize(instances(t, o, between(t, "20000101", "20300101"), nil)); got != summarize(want) {
			t.Errorf("week %d:\n got %s\nwant %s", number, got, summarize(want))
		}
	}
}

func TestRulesAreNormalized(t *testing.T) {
	for value, want := range map[string]string{
		"freq=weekly;byday=MO, TU,MO;wkst=SU;":     "FREQ=WEEKLY;BYDAY=MO,TU;WKST=SU",
		"BYMONTH=3,1,3;INTERVAL=1;FREQ=YEARLY":     "FREQ=YEARLY;BYMONTH=1,3",
		"FREQ=MONTHLY;BYDAY=+2FR;UNTIL=20270105":   "FREQ=MONTHLY;BYDAY=2FR;UNTIL=20270105",
		"FREQ=DAILY;UNTIL=20270105T090000;X-FOO=1": "FREQ=DAILY;UNTIL=20270105T090000",
		"RSCALE=GREGORIAN;FREQ=DAILY;COUNT=2":      "FREQ=DAILY;COUNT=2",
	} {
		if rule, err := ParseRule(value); err != nil || rule.String() != want {
			t.Errorf("%s: %v, %v; want %s", value, rule, err, want)
		}
	}
}

func TestMalformedRulesAreRefused(t *testing.T) {
	for _, value := range []string{"", "COUNT=3", "FREQ=OFTEN", "FREQ=DAILY;BYHOUR=24", "FREQ=MONTHLY;BYMONTHDAY=0", "FREQ=YEARLY;BYDAY=54MO",
		"FREQ=WEEKLY;BYDAY=XX", "FREQ=WEEKLY;WKST=XX", "FREQ=DAILY;UNTIL=soon", "FREQ=YEARLY;INTERVAL=9223372036854775807", "RSCALE=CHINESE;FREQ=YEARLY"} {
		if rule, err := ParseRule(value); !errors.Is(err, ErrSyntax) {
			t.Errorf("%s: %v, %v", value, rule, err)
		}
	}
}
