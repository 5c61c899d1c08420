package calendar

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// The types of objects.
const (
	Event   = "VEVENT"
	Task    = "VTODO"
	Journal = "VJOURNAL"
)

// Object is a calendar object resource (RFC 4791 §4.1): an event, task or journal entry with the
// overrides of its instances. Callers may change Root, except for its VTIMEZONE components. An Object
// is not safe for concurrent use.
type Object struct {
	Root *Component
	UID  string
	Type string // Event, Task or Journal

	zones zones
}

// ParseObject is Parse followed by NewObject.
func ParseObject(raw []byte) (*Object, error) {
	root, err := Parse(raw)
	if err != nil {
		return nil, err
	}
	return NewObject(root)
}

// NewObject checks that a VCALENDAR has components of one type and one UID. It does not look at their
// times: Validate does.
func NewObject(root *Component) (*Object, error) {
	o := &Object{Root: root, zones: newZones(root)}
	for _, c := range root.Children {
		switch uid := strings.TrimSpace(c.Text("UID")); {
		case !isItem(c):
		case uid == "":
			return nil, fmt.Errorf("%w: a %s has no UID", ErrObject, c.Name)
		case o.UID == "":
			// Callers keep these for many objects, and a substring would keep the whole text of each.
			o.UID, o.Type = strings.Clone(uid), strings.Clone(c.Name)
		case uid != o.UID || c.Name != o.Type:
			return nil, fmt.Errorf("%w: all components must have the same type and UID", ErrObject)
		}
	}
	if o.UID == "" {
		return nil, fmt.Errorf("%w: the calendar has no event or task", ErrObject)
	}
	return o, nil
}

func isItem(c *Component) bool { return c.Name == Event || c.Name == Task || c.Name == Journal }

// Clone returns a deep copy.
func (o *Object) Clone() *Object { return o.WithItems(o.Items()...) }

// WithItems returns a copy of the object that has copies of the given items instead of its own.
func (o *Object) WithItems(items ...*Component) *Object {
	others := slices.DeleteFunc(slices.Clone(o.Root.Children), isItem)
	root := (&Component{Name: o.Root.Name, Props: o.Root.Props, Children: append(others, items...)}).Clone()
	return &Object{Root: root, UID: o.UID, Type: o.Type, zones: newZones(root)}
}

// Encode returns the object as iCalendar text.
func (o *Object) Encode() []byte { return o.Root.Encode() }

// Items returns the master component, if there is one, and the overrides, in the order of the text.
func (o *Object) Items() []*Component { return o.Root.Components(o.Type) }

// Master returns the item without a RECURRENCE-ID. It is nil if the object has only overrides, as
// when somebody is invited to single instances.
func (o *Object) Master() *Component {
	for _, c := range o.Root.Children {
		if c.Name == o.Type && c.Prop("RECURRENCE-ID") == nil {
			return c
		}
	}
	return nil
}

// Main returns the master, or else the first item.
func (o *Object) Main() *Component {
	if master := o.Master(); master != nil {
		return master
	}
	return o.Items()[0]
}

// IsRecurring reports whether the object is a series, or a part of one.
func (o *Object) IsRecurring() bool {
	return slices.ContainsFunc(o.Items(), func(c *Component) bool {
		return c.Value("RRULE") != "" || c.Value("RDATE") != "" || c.Prop("RECURRENCE-ID") != nil
	})
}

// Instant returns when t is. Dates, floating times and times in an unknown zone are taken to be in
// the zone floating; nil stands for UTC.
func (o *Object) Instant(t Time, floating *time.Location) time.Time {
	return fromUnix(o.clock(Options{Floating: floating}).instant(t))
}

// KnowsZone reports whether a TZID is a well-known name, or the object defines it.
func (o *Object) KnowsZone(tzid string) bool { return tzid != "" && o.zones.find(tzid) != nil }

// In returns an instant as a time in the same zone, and of the same kind, as like.
func (o *Object) In(instant time.Time, like Time, floating *time.Location) Time {
	return o.clock(Options{Floating: floating}).timeLike(instant.Unix(), like)
}

// Options say how an object is expanded. The zero value is usable.
type Options struct {
	// Floating is the zone of dates and floating times; nil: UTC.
	Floating *time.Location
	// Budget may be shared by all objects of a request; nil: a new one of ObjectSteps.
	Budget *Budget
}

// clock converts the times of one object during one operation.
type clock struct {
	zones    *zones
	floating zone
}

func (o *Object) clock(opts Options) clock {
	c := clock{zones: &o.zones, floating: utc}
	if opts.Floating != nil {
		c.floating = zoneOf(opts.Floating)
	}
	return c
}

func utc(int64) int64 { return 0 }

func (c clock) zoneOf(t Time) zone {
	switch t.Zone {
	case "":
		return c.floating
	case UTC:
		return utc
	}
	if z := c.zones.find(t.Zone); z != nil {
		return z
	}
	return c.floating
}

func (c clock) instant(t Time) int64 { return c.zoneOf(t).instant(t.Wall.Unix()) }

func (c clock) timeLike(instant int64, like Time) Time {
	wall := c.zoneOf(like).wall(instant)
	if like.Date {
		wall = startOfDay(wall)
	}
	like.Wall = fromUnix(wall)
	return like
}
