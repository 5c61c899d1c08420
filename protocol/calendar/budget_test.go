package calendar

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"
)

func joined(n int, separator string, f func(i int) string) string {
	parts := make([]string, n)
	for i := range parts {
		parts[i] = f(i)
	}
	return strings.Join(parts, separator)
}

func upTo(n int) string { return joined(n, ",", func(i int) string { return fmt.Sprint(i) }) }

var everySecond = ";BYHOUR=" + upTo(24) + ";BYMINUTE=" + upTo(60) + ";BYSECOND=" + upTo(60)

var expensiveRules = []string{
	"SECONDLY", "MINUTELY", "SECONDLY;COUNT=2000000000", "DAILY;COUNT=2000000000", "YEARLY" + everySecond,
	"YEARLY;BYMONTH=2;BYMONTHDAY=30", "DAILY;BYMONTH=2;BYMONTHDAY=30", "SECONDLY;BYMONTH=2;BYMONTHDAY=30",
	"SECONDLY;INTERVAL=2;BYSECOND=1", "SECONDLY;BYSETPOS=2", "MONTHLY;BYDAY=MO;BYSETPOS=6", "YEARLY;BYWEEKNO=30;BYYEARDAY=1",
	"DAILY;BYMONTH=4;BYMONTHDAY=31;UNTIL=99991231T000000Z",
	"SECONDLY;BYMONTH=2;BYMONTHDAY=29", // the start leaves ten seconds of the first such day
	"MONTHLY;BYDAY=" + joined(7*48, ",", func(i int) string { return fmt.Sprintf("%d%s", 6+i/7, weekdayNames[i%7]) }),
}

func withRule(t testing.TB, rule string) *Object {
	return object(t, outlookZone("Custom"), event("DTSTART;TZID=Custom:20280229T235950", "RRULE:FREQ="+rule))
}

// quickly fails the test if f takes far longer than linear work needs on a busy machine. The
// benchmarks tell the actual times.
func quickly(t *testing.T, name string, f func()) {
	t.Helper()
	start := time.Now()
	f()
	if took := time.Since(start); took > 20*time.Second {
		t.Errorf("%.80s took %v", name, took)
	} else {
		t.Logf("%.80s: %v", name, took)
	}
}

func TestExpensiveRulesAreRefused(t *testing.T) {
	for _, rule := range expensiveRules {
		quickly(t, rule, func() {
			if _, err := withRule(t, rule).Validate(); !errors.Is(err, ErrTooComplex) {
				t.Errorf("%.80s: %v", rule, err)
			}
		})
	}
}

func TestLegitimateRulesAreAccepted(t *testing.T) {
	for rule, inFebruary2032 := range map[string]int{
		"DAILY;COUNT=3650": 29, "DAILY;COUNT=36500": 29, "DAILY;UNTIL=99991231T235959Z": 29, "HOURLY": 29 * 24, "YEARLY": 1, "YEARLY;COUNT=100": 1,
		"DAILY;BYMONTH=2;BYMONTHDAY=29": 1, "YEARLY;BYMONTH=2;BYMONTHDAY=29;BYDAY=TU": 0, "YEARLY;INTERVAL=100": 0, "SECONDLY;COUNT=60": 0,
		"WEEKLY;BYDAY=MO,TU,WE,TH,FR;COUNT=5000": 20, "MONTHLY;COUNT=999;BYDAY=MO,TU,WE,TH,FR;BYSETPOS=-1": 1, "WEEKLY;COUNT=1": 0, "WEEKLY;UNTIL=20000101": 0,
	} {
		o := withRule(t, rule)
		if _, err := o.Validate(); err != nil {
			t.Errorf("%s: %v", rule, err)
		} else if got := len(instances(t, o, between(t, "20320201", "20320301"), nil)); got != inFebruary2032 {
			t.Errorf("%s: %d instances, want %d", rule, got, inFebruary2032)
		}
	}
}

func TestAWindowCostsTheSameHoweverLateItIs(t *testing.T) {
	list, err := withRule(t, "DAILY").Instances(between(t, "90000101", "90000201"), Options{Budget: NewBudget(1000)})
	if len(list) != 31 || err != nil {
		t.Errorf("%d instances, %v", len(list), err)
	}
}

func TestObjectsShareABudget(t *testing.T) {
	opts, expanded := Options{Budget: NewBudget(10_000)}, 0
	for ; expanded < 100; expanded++ {
		if _, err := withRule(t, "DAILY").Instances(between(t, "20300101", "20310101"), opts); errors.Is(err, ErrTooComplex) {
			break
		}
	}
	if expanded < 3 || expanded > 10_000/365 {
		t.Errorf("the budget lasted for %d objects", expanded)
	}
}

func dayAfter(n int) string { return time.Date(2027, 1, 1+n, 9, 0, 0, 0, time.UTC).Format(wallLayout) }

func TestLargeObjects(t *testing.T) {
	const n = 4000
	start := "DTSTART;TZID=Custom:" + dayAfter(0)
	dates := func(name string) string {
		return joined(n, "\n", func(i int) string { return name + ";TZID=Custom:" + dayAfter(2*i+1) })
	}
	overrides := func(params string) string {
		return joined(n, "", func(i int) string { return event("RECURRENCE-ID" + params + ";TZID=Custom:" + dayAfter(2*i)) })
	}
	zone := func(observance func(i int) string) string {
		return "BEGIN:VTIMEZONE\nTZID:Custom\n" + joined(n, "", func(i int) string {
			return "BEGIN:STANDARD\nTZOFFSETTO:+0100\n" + observance(i) + "\nEND:STANDARD\n"
		}) + "END:VTIMEZONE\n"
	}
	custom, daily := outlookZone("Custom"), fmt.Sprint("RRULE:FREQ=DAILY;COUNT=", 2*n)
	for name, c := range map[string]struct {
		text string
		want int // instances; 0: too complex
	}{
		"overrides":     {custom + event(start, daily) + overrides(""), 2 * n},
		"THISANDFUTURE": {custom + event(start, daily) + overrides(";RANGE=THISANDFUTURE"), 2 * n},
		"EXDATE":        {custom + event(start, daily, dates("EXDATE")), n},
		"RDATE":         {custom + event(start, dates("RDATE")), n + 1},
		"observances":   {zone(func(i int) string { return "DTSTART:" + dayAfter(n+i) }) + event(start, daily), 2 * n},
		"zone rules":    {zone(func(int) string { return "DTSTART:16010101T000000\nRRULE:FREQ=YEARLY" }) + event(start, dates("RDATE")), 0},
		"zone seconds":  {strings.ReplaceAll(custom, "INTERVAL=1", "INTERVAL=1"+everySecond) + event(start, dates("RDATE")), 0},
		"TZIDs":         {event(start, joined(n, "\n", func(i int) string { return fmt.Sprintf("EXDATE;TZID=A/B%d:%s", i, dayAfter(i)) })), 0},
		"rules":         {event(start, strings.Repeat("RRULE:FREQ=YEARLY"+everySecond+"\n", 500)), 0},
	} {
		quickly(t, name, func() {
			o := object(t, c.text)
			_, invalid := o.Validate()
			list, err := o.Instances(Range{}, Options{})
			if c.want == 0 && (!errors.Is(invalid, ErrTooComplex) || !errors.Is(err, ErrTooComplex)) || c.want > 0 && (invalid != nil || err != nil || len(list) != c.want) {
				t.Errorf("%s: %v, %d instances, %v", name, invalid, len(list), err)
			}
			x, _ := o.Index()
			for _, in := range list[:min(len(list), c.want)] {
				if _, found := x.Instance(in.ID); !found {
					t.Fatalf("%s: Index lacks %v", name, in.ID)
				}
			}
			for i := range n { // these take no budget
				o.Instant(Time{Wall: time.Date(2000+i, 1, 1, 0, 0, 0, 0, time.UTC), Zone: "Custom"}, nil)
				o.ZoneName("Custom")
			}
			o.RemoveDuplicates()
			o.AddZones()
		})
	}
}

func BenchmarkRefusal(b *testing.B) {
	for _, rule := range expensiveRules {
		b.Run(fmt.Sprintf("%.32s", rule), func(b *testing.B) {
			for o := withRule(b, rule); b.Loop(); {
				if _, err := o.Validate(); err == nil {
					b.Fatal("the rule was accepted")
				}
			}
		})
	}
}

func BenchmarkParseAndExpandAMonth(b *testing.B) {
	raw, month := []byte(sample), between(b, "20300301", "20300401")
	for b.Loop() {
		o, err := ParseObject(raw)
		if err != nil || len(instances(b, o, month, nil)) != 4 {
			b.Fatal("wrong instances", err)
		}
	}
}
