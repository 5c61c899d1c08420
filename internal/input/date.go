package input

import (
	"errors"
	"regexp"
	"strconv"
	"strings"
	"time"

	"golang.org/x/text/unicode/norm"

	"github.com/quorumail/quorumail/internal/lazy"
)

// Why a text is not read as a date.
var (
	ErrNoDate        = errors.New("not a valid date")
	ErrAmbiguousDate = errors.New("the day and the month could be in either order")
)

// order is a set of the ways to read a date such as 3/4/1990.
type order int

const (
	dayFirst order = 1 << iota
	monthFirst
)

const (
	dayPart  = `(?P<d>\d\d?)(?:st|nd|rd|th)?`
	namePart = `(?P<m>[a-z]{3,9})\.?`
	yearPart = `(?:[-/., ]+(?:n[aă]m )?(?P<y>\d{4}|\d\d))?$`
)

var (
	// dateForms match lower-case text. Of the groups a and b, either can be the day.
	dateForms = []func() *regexp.Regexp{
		lazy.Regexp(`^(?P<y>\d{4})[-/. ]+(?P<m>\d\d?|[a-z]{3,9})[-/. ]+(?P<d>\d\d?)$`),
		lazy.Regexp(`^(?:(?P<y>\d{4})|--)(?P<m>\d\d)(?P<d>\d\d)$`),
		lazy.Regexp(`^--(?P<m>\d\d?|[a-z]{3,9})-(?P<d>\d\d?)$`),
		lazy.Regexp(`^(?:ng[aà]y )?` + dayPart + `[-, ]*(?:th[aá]ng|thg|th)[. ]*(?P<m>\d\d?)` + yearPart),
		lazy.Regexp(`^ng[aà]y ` + dayPart + `[-/.](?P<m>\d\d?)` + yearPart),
		lazy.Regexp(`^` + dayPart + `[-/. ]*(?:of )?` + namePart + yearPart),
		lazy.Regexp(`^` + namePart + ` ` + dayPart + yearPart), // not "Nov-25", which is a month in Excel
		lazy.Regexp(`^` + namePart + `[-/]` + dayPart + `[-/](?P<y>\d{4})$`),
		lazy.Regexp(`^(?P<a>\d\d?) ?[-/. ] ?(?P<b>\d\d?)` + yearPart),
	}
	weekday    = lazy.Regexp(`^(?:(?:mon|tue|wed|thu|fri|sat|sun)[a-z]*|thứ [\pL\d]+|chủ nhật),? `)
	timeOfDay  = lazy.Regexp(`(?:t|,? )(\d\d?:\d\d.*|\d{6}z?)$`)
	serialForm = lazy.Regexp(`^([1-9]\d{4})(?:[.,]\d+)?$`) // a shorter number may be a year
)

// cutClock separates the date from the time of day, and returns both in lower case.
func cutClock(text string) (date, clock string) {
	const maxBytes = 100
	if len(text) > maxBytes {
		return "", ""
	}
	date = strings.ToLower(norm.NFC.String(strings.Join(strings.Fields(text), " ")))
	date = weekday().ReplaceAllString(date, "")
	if m := timeOfDay().FindStringSubmatch(date); m != nil {
		return strings.TrimSuffix(date, m[0]), m[1]
	}
	return date, ""
}

// readDate returns midnight in UTC, in the year 0 if the text has no year, and the order that the
// text proves. A year of two digits is the last such year up to latestYear, or is refused if that is 0.
func readDate(text string, known order, latestYear int) (time.Time, order, error) {
	parts := dateParts(text)
	year, month, day := number(parts["y"]), monthNumber(parts["m"]), number(parts["d"])
	if len(parts["y"]) == 2 {
		if latestYear == 0 {
			return time.Time{}, 0, ErrNoDate
		}
		year = latestYear - (latestYear-year)%100
	}
	var proven order
	switch a, b := number(parts["a"]), number(parts["b"]); {
	case a == 0 || b == 0:
	case a > 12:
		day, month, proven = a, b, dayFirst
	case b > 12:
		day, month, proven = b, a, monthFirst
	case a == b || known == dayFirst:
		day, month = a, b
	case known == monthFirst:
		day, month = b, a
	default:
		return time.Time{}, 0, ErrAmbiguousDate
	}
	t := time.Date(year, time.Month(month), day, 0, 0, 0, 0, time.UTC)
	if int(t.Month()) != month || t.Day() != day {
		return time.Time{}, 0, ErrNoDate
	}
	return t, proven, nil
}

func dateParts(text string) map[string]string {
	parts := map[string]string{}
	for _, form := range dateForms {
		for i, part := range form().FindStringSubmatch(text) {
			parts[form().SubexpNames()[i]] = part
		}
		if len(parts) > 0 {
			break
		}
	}
	return parts
}

func number(digits string) int {
	n, _ := strconv.Atoi(digits) // 0 is neither a day nor a month
	return n
}

func monthNumber(text string) int {
	for m := time.January; m <= time.December && len(text) >= 3; m++ {
		if strings.HasPrefix(strings.ToLower(m.String()), text) {
			return int(m)
		}
	}
	return number(text)
}

// PastDates reads a column of dates such as birthdays. Call Observe with every cell, and then Read.
type PastDates struct {
	Now   time.Time // decides the century of a two-digit year, and bounds serial numbers
	order order
}

// Observe learns the order of day and month from a cell. A column that shows both orders has none.
func (p *PastDates) Observe(cell string) {
	date, _ := cutClock(cell)
	if _, proven, err := readDate(date, 0, p.Now.Year()); err == nil {
		p.order |= proven
	}
}

// Read returns the day in a cell, which may be a spreadsheet's serial number. Its year is 0 if the
// cell has none.
func (p *PastDates) Read(cell string) (time.Time, error) {
	date, _ := cutClock(cell)
	if m := serialForm().FindStringSubmatch(date); m != nil {
		if t := time.Date(1899, 12, 30+number(m[1]), 0, 0, 0, 0, time.UTC); t.Before(p.Now) {
			return t, nil
		}
	}
	t, _, err := readDate(date, p.order, p.Now.Year())
	return t, err
}

// Period is the day, minute, second or instant that a text names.
type Period struct {
	Start, End time.Time // End is the first instant after it
	IsDay      bool
}

// Time reads a date with a four-digit year, and perhaps a time of day. Without an offset, it is in zone.
func Time(text string, zone *time.Location) (Period, error) {
	date, clock := cutClock(text)
	day, _, err := readDate(date, 0, 0)
	switch {
	case err != nil:
		return Period{}, err
	case day.Year() == 0:
		return Period{}, ErrNoDate
	case clock == "":
		start := time.Date(day.Year(), day.Month(), day.Day(), 0, 0, 0, 0, zone)
		return Period{start, start.AddDate(0, 0, 1), true}, nil
	}
	text = day.Format("2006-01-02T") + strings.ToUpper(strings.ReplaceAll(clock, " ", ""))
	for layout, length := range map[string]time.Duration{"15:04": time.Minute, "3:04PM": time.Minute, "15:04:05": time.Second, "3:04:05PM": time.Second} {
		if strings.ContainsAny(clock, ".,") {
			length = time.Nanosecond
		}
		for _, offset := range []string{"", "Z07:00", "Z0700"} {
			if t, err := time.ParseInLocation("2006-01-02T"+layout+offset, text, zone); err == nil {
				return Period{Start: t, End: t.Add(length)}, nil
			}
		}
	}
	return Period{}, ErrNoDate
}
