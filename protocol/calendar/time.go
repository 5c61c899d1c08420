package calendar

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/lazy"
)

// UTC is the Zone of a time that is written with a final Z.
const UTC = "UTC"

const (
	dateLayout = "20060102"
	wallLayout = "20060102T150405"
	daySeconds = 24 * 3600
)

// Time is a DATE or DATE-TIME value (RFC 5545 §3.3.4, §3.3.5). Object.Instant places it in time.
type Time struct {
	Wall time.Time // what calendar and clock show; its location is always time.UTC
	Zone string    // the TZID, or UTC; "" for a date or a floating time
	Date bool      // a whole day
}

// InUTC returns an instant as a Time.
func InUTC(t time.Time) Time { return Time{Wall: t.UTC().Truncate(time.Second), Zone: UTC} }

// IsZero reports whether t is unset.
func (t Time) IsZero() bool { return t.Wall.IsZero() }

// String returns the value as it is written in a property.
func (t Time) String() string {
	switch {
	case t.Date:
		return t.Wall.Format(dateLayout)
	case t.Zone == UTC:
		return t.Wall.Format(wallLayout) + "Z"
	}
	return t.Wall.Format(wallLayout)
}

// ParseTime reads one value. tzid is the TZID of its property, if it has one.
func ParseTime(value, tzid string) (Time, error) {
	text, isUTC := strings.CutSuffix(strings.ToUpper(strings.TrimSpace(value)), "Z")
	t, layout := Time{Zone: tzid}, wallLayout
	if len(text) == len(dateLayout) {
		t, layout = Time{Date: true}, dateLayout
	} else if isUTC {
		t.Zone = UTC
	}
	if !t.Date && strings.HasSuffix(text, "5960") { // RFC 5545 §3.3.12: a leap second counts as the one before
		text = text[:len(text)-2] + "59"
	}
	var err error
	if t.Wall, err = time.Parse(layout, text); err != nil || len(text) != len(layout) || t.Wall.Year() == 0 {
		return Time{}, fmt.Errorf("%w: %.40q is not a valid date or time", ErrSyntax, value)
	}
	return t, nil
}

// Time returns the value of a property such as DTSTART. It is zero if p is nil.
func (p *Property) Time() (Time, error) {
	if p == nil {
		return Time{}, nil
	}
	t, err := ParseTime(p.Value, p.Param("TZID"))
	if err != nil {
		return t, fmt.Errorf("%s: %w", p.Name, err)
	}
	return t, nil
}

// Times returns the values of an EXDATE or RDATE. Of a period it returns the start.
func (p *Property) Times() (list []Time, err error) {
	tzid := p.Param("TZID")
	for value := range strings.SplitSeq(p.Value, ",") {
		if value, _, _ = strings.Cut(value, "/"); strings.TrimSpace(value) == "" {
			continue
		}
		t, err := ParseTime(value, tzid)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", p.Name, err)
		}
		list = append(list, t)
	}
	return list, nil
}

// SetTime writes t as the value, with the parameters that it needs, and returns p.
func (p *Property) SetTime(t Time) *Property {
	p.Value = t.String()
	p.SetParam("VALUE").SetParam("TZID")
	if t.Date {
		p.SetParam("VALUE", "DATE")
	} else if t.Zone != UTC {
		p.SetParam("TZID", t.Zone)
	}
	return p
}

// Time returns the value of the first property with a name. It is zero if there is none, or if the
// value is malformed. Validate refuses malformed times that matter for expansion.
func (c *Component) Time(name string) Time {
	t, _ := c.Prop(name).Time()
	return t
}

// SetTime replaces all properties with a name by one with the value t.
func (c *Component) SetTime(name string, t Time) { c.Set(name, "").SetTime(t) }

// Duration is a DURATION value. Days are nominal: one lasts until the same time on the next day,
// which is not always 24 hours (RFC 5545 §3.3.6).
type Duration struct {
	Days  int
	Exact time.Duration
}

var durationSyntax = lazy.Regexp(`^([+-]?)P(?:(\d{1,5})W)?(?:(\d{1,6})D)?(?:T(?:(\d{1,6})H)?(?:(\d{1,7})M)?(?:(\d{1,9})S)?)?$`)

// ParseDuration reads a DURATION value.
func ParseDuration(value string) (Duration, error) {
	m := durationSyntax().FindStringSubmatch(strings.ToUpper(strings.TrimSpace(value)))
	if m == nil {
		return Duration{}, fmt.Errorf("%w: %.40q is not a valid duration", ErrSyntax, value)
	}
	part := func(i int) int {
		n, _ := strconv.Atoi(m[1] + m[i]) // a part that is left out counts as 0
		return n
	}
	return Duration{Days: 7*part(2) + part(3), Exact: time.Duration(part(4))*time.Hour + time.Duration(part(5))*time.Minute + time.Duration(part(6))*time.Second}, nil
}

// String returns the value as it is written in a property.
func (d Duration) String() string {
	text := "P"
	if d.Days < 0 || d.Exact < 0 {
		text, d = "-P", Duration{-d.Days, -d.Exact}
	}
	if d.Days != 0 {
		text += strconv.Itoa(d.Days) + "D"
	}
	s := int64(d.Exact / time.Second)
	if s == 0 && d.Days != 0 {
		return text
	}
	text += "T"
	if s >= 3600 {
		text += fmt.Sprintf("%dH", s/3600)
	}
	if s%3600 >= 60 || s >= 3600 && s%60 != 0 { // the grammar has no hours and seconds without minutes
		text += fmt.Sprintf("%dM", s%3600/60)
	}
	if s%60 != 0 || s == 0 {
		text += fmt.Sprintf("%dS", s%60)
	}
	return text
}

// fromUnix returns the instant, or the wall time, that seconds stand for.
func fromUnix(seconds int64) time.Time { return time.Unix(seconds, 0).UTC() }

func floorDiv(a, b int64) int64 {
	if a%b < 0 {
		return a/b - 1
	}
	return a / b
}

func startOfDay(wall int64) int64 { return floorDiv(wall, daySeconds) * daySeconds }
