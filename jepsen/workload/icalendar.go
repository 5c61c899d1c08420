package workload

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/quorumail/quorumail/jepsen/client"
	"github.com/quorumail/quorumail/jepsen/history"
)

const oneDay = 24 * time.Hour

// dayZero is the day before the first meeting. It is far ahead, so that no meeting is in the past.
var dayZero = time.Date(2060, 1, 1, 0, 0, 0, 0, time.UTC)

func startOfDay(day int) time.Time { return dayZero.Add(time.Duration(day) * oneDay) }

// formatEvent returns an event as iCalendar text. Its days must be evenly spaced. Each instance
// lasts an hour and starts some minutes after 9:00.
func formatEvent(e history.CalendarEvent, minutes int, more ...string) string {
	start := startOfDay(e.Days[0]).Add(9*time.Hour + time.Duration(minutes)*time.Minute)
	lines := []string{"BEGIN:VCALENDAR", "VERSION:2.0", "PRODID:-//Quorumail//jepsen//EN", "BEGIN:VEVENT", "UID:" + e.UID, "SUMMARY:" + e.UID,
		"DTSTAMP:" + time.Now().UTC().Format(client.UTCLayout),
		"DTSTART:" + start.Format(client.UTCLayout), "DTEND:" + start.Add(time.Hour).Format(client.UTCLayout)}
	if len(e.Days) > 1 {
		lines = append(lines, fmt.Sprintf("RRULE:FREQ=DAILY;INTERVAL=%d;COUNT=%d", e.Days[1]-e.Days[0], len(e.Days)))
	}
	if len(e.Edits) > 0 {
		lines = append(lines, "DESCRIPTION:"+strings.Join(e.Edits, "\r\n  ")) // folded
	}
	return strings.Join(append(append(lines, more...), "END:VEVENT", "END:VCALENDAR", ""), "\r\n")
}

var (
	unfold      = strings.NewReplacer("\r\n ", "", "\n ", "", "\r\n", "\n")
	partStat    = regexp.MustCompile(`;PARTSTAT=([A-Z-]+)`)
	ruleNumbers = regexp.MustCompile(`(INTERVAL|COUNT)=(\d+)`)
)

// parseEvent reads a copy of what formatEvent wrote. It does not use the product's parser, whose
// faults it could then not see. What it cannot read stays empty, which the checkers report.
func parseEvent(data, room string) (e history.CalendarEvent) {
	first, rule := 0, map[string]int{"INTERVAL": 1, "COUNT": 1}
	for line := range strings.SplitSeq(unfold.Replace(data), "\n") {
		switch name, value, _ := strings.Cut(line, ":"); name {
		case "UID":
			e.UID = value
		case "STATUS":
			e.Cancelled = value == "CANCELLED"
		case "DESCRIPTION":
			e.Edits = strings.Fields(value)
		case "DTSTART":
			if start, err := time.Parse(client.UTCLayout, value); err == nil {
				first = int(start.Sub(dayZero) / oneDay)
			}
		case "RRULE":
			for _, m := range ruleNumbers.FindAllStringSubmatch(value, -1) {
				rule[m[1]], _ = strconv.Atoi(m[2])
			}
		default:
			if m := partStat.FindStringSubmatch(name); m != nil && strings.HasSuffix(line, "mailto:"+room) {
				e.Room = m[1]
			}
		}
	}
	e.Days = evenDays(first, rule["INTERVAL"], rule["COUNT"])
	return e
}

func evenDays(first, interval, count int) (days []int) {
	for i := range count {
		days = append(days, first+i*interval)
	}
	return days
}
