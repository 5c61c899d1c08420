package sieve

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/mime"
)

var (
	zoneTag  = parameter{name: ":zone", group: "zone", takes: aString, valid: readableBy(parseZone)}
	datePart = parameter{name: "the date part", takes: aString, valid: oneOf(append(slices.Sorted(maps.Keys(dateLayouts)), "julian", "weekday")...)}

	// RFC 5260 §4.2
	dateLayouts = map[string]string{
		"year": "2006", "month": "01", "day": "02", "date": time.DateOnly, "hour": "15", "minute": "04", "second": "05", "time": time.TimeOnly,
		"iso8601": time.RFC3339, "std11": time.RFC1123Z, "zone": "-0700",
	}
)

// RFC 5260 §4
var dateTest = &definition{
	needs:      "date",
	tags:       slices.Concat(matchTags, indexTags, []parameter{zoneTag, {name: ":originalzone", group: "zone"}}),
	positional: []parameter{{name: "the header name", takes: aString}, datePart, keyList},
	check:      checkIndex,
	holds: func(r *run, n *node) bool {
		if places := indexed(n, r.find(r.header.fields, n.text("the header name"))); len(places) > 0 {
			text := r.header.fields[places[0]].Value()
			r.spendOn(text)
			for _, date := range []string{text[strings.LastIndexByte(text, ';')+1:], text} { // Received has it behind a semicolon
				if t, err := mime.ParseCalendarDate(clip(date, maxSubjectBytes)); err == nil {
					return r.matchDate(n, t)
				}
			}
		}
		return r.match(n)
	},
}

// RFC 5260 §5
var currentdateTest = &definition{
	needs:      "date",
	tags:       slices.Concat(matchTags, []parameter{zoneTag}),
	positional: []parameter{datePart, keyList},
	holds:      func(r *run, n *node) bool { return r.matchDate(n, r.in.Now) },
}

func (r *run) matchDate(n *node, t time.Time) bool {
	if n.has(":zone") {
		zone, _ := parseZone(n.text(":zone"))
		t = t.In(zone)
	} else if !n.has(":originalzone") {
		t = t.In(r.in.Now.Location())
	}
	switch part := strings.ToLower(n.text("the date part")); part {
	case "weekday":
		return r.match(n, strconv.Itoa(int(t.Weekday())))
	case "julian":
		const unixEpoch = 40587 // in days since 17 November 1858
		midnight := time.Date(t.Year(), t.Month(), t.Day(), 0, 0, 0, 0, time.UTC)
		return r.match(n, strconv.FormatInt(midnight.Unix()/86400+unixEpoch, 10))
	default:
		return r.match(n, t.Format(dateLayouts[part]))
	}
}

func parseZone(s string) (*time.Location, error) {
	t, err := time.Parse("-0700", s)
	if err != nil {
		return nil, i18n.Errorf(nil, "sieve.invalid-zone", `%.100q is not a time zone offset such as "+0700"`, s)
	}
	_, offset := t.Zone()
	return time.FixedZone("", offset), nil
}

const day = 24 * time.Hour

// period is count times a unit, up to a limit.
func period(count int, unit, limit time.Duration) time.Duration {
	return min(time.Duration(count), limit/unit) * unit
}
