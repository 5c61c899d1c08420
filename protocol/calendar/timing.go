package calendar

import (
	"fmt"
	"time"
)

// timing is when an item starts, and how long it lasts.
type timing struct {
	item    *Component
	start   Time // zero for a task or journal entry without a date
	days    int64
	seconds int64
}

// endName returns the property that has the end of an item.
func endName(item *Component) string {
	if item.Name == Task {
		return "DUE"
	}
	return "DTEND"
}

// readTiming follows RFC 5545 §3.6.1 and §3.6.2. An end before the start counts as none.
func (c clock) readTiming(item *Component) (t timing, err error) {
	t.item = item
	end, err := item.Prop(endName(item)).Time()
	if err != nil {
		return t, err
	}
	if t.start, err = item.Prop("DTSTART").Time(); err != nil {
		return t, err
	}
	if t.start.IsZero() && item.Name == Task {
		t.start = end
	}
	if t.start.IsZero() {
		t.start = item.Time("RECURRENCE-ID")
	}
	switch duration := item.Prop("DURATION"); {
	case t.start.IsZero():
		return t, nil
	case !end.IsZero() && t.start.Date:
		t.days = max(0, floorDiv(end.Wall.Unix()-t.start.Wall.Unix()+daySeconds-1, daySeconds))
	case !end.IsZero():
		t.seconds = max(0, c.instant(inZoneOf(end, t.start))-c.instant(t.start))
	case duration != nil:
		d, err := ParseDuration(duration.Value)
		if err != nil {
			return t, fmt.Errorf("DURATION: %w", err)
		}
		t.days, t.seconds = int64(max(0, d.Days)), int64(max(0, d.Exact/time.Second))
	}
	if t.start.Date && t.days == 0 && t.seconds == 0 && item.Name != Task {
		t.days = 1
	}
	return t, nil
}

// inZoneOf puts a floating time or a date into the zone of another time.
func inZoneOf(t, other Time) Time {
	if t.Zone == "" {
		t.Zone = other.Zone
	}
	return t
}

func (t timing) length() int64 { return t.days*daySeconds + t.seconds }

// instance returns the instance of an item that starts at a wall time in the item's zone.
func (c clock) instance(t timing, wall int64) Instance {
	z, local := c.zoneOf(t.start), t.start
	start := z.instant(wall)
	end := start
	if t.days != 0 {
		end = z.instant(wall + t.days*daySeconds)
	}
	local.Wall = fromUnix(wall)
	return Instance{Item: t.item, Local: local, Start: fromUnix(start), End: fromUnix(end + t.seconds)}
}
