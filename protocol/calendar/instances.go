package calendar

import (
	"slices"
	"time"
)

// Instance is one occurrence of an object.
type Instance struct {
	// Item has the instance's properties: it is the master, or an override.
	Item *Component
	// ID is the RECURRENCE-ID. It is zero if the object does not recur.
	ID Time
	// Local is the start as DTSTART would have it. It is zero for a task without a date.
	Local Time
	// Start and End are in UTC. End is not a part of the instance.
	Start, End time.Time
}

// Range is the time from Start until before End. A zero Start or End leaves that side open.
type Range struct{ Start, End time.Time }

// firstWall is the start of the year 0, the first time that iCalendar can write.
const firstWall = -62167219200

// seconds returns the range in Unix time. An open side lies beyond all times of iCalendar.
func (r Range) seconds() (from, to int64) {
	from, to = firstWall-2*daySeconds, lastWall+2*daySeconds
	if !r.Start.IsZero() {
		from = min(max(r.Start.Unix(), from), to)
	}
	if !r.End.IsZero() {
		to = min(r.End.Unix(), to)
	}
	return from, to
}

// Overlaps reports whether the instance lies at least partly in r (RFC 4791 §9.9). A task without a
// date lies in every range.
func (in Instance) Overlaps(r Range) bool {
	from, to := r.seconds()
	start, end := in.Start.Unix(), in.End.Unix()
	return in.Local.IsZero() || start < to && (end > from || start >= from)
}

// Each calls yield for the instances that overlap r, in no particular order, until yield returns
// false. Cancelled instances are among them. If the budget runs out, it returns ErrTooComplex.
func (o *Object) Each(r Range, opts Options, yield func(Instance) bool) error {
	s, err := o.series(opts)
	if err != nil {
		return err
	}
	offer := func(in Instance) bool { return !in.Overlaps(r) || yield(in) }
	for key, override := range s.overrides {
		if !s.excluded[key] && !offer(s.overridden(override)) {
			return s.err()
		}
	}
	switch from, to := r.seconds(); {
	case s.master.item == nil:
	case s.master.start.IsZero():
		yield(Instance{Item: s.master.item})
	default:
		before, after := s.reach()
		s.eachDate(from-after-daySeconds, to+before+daySeconds, func(date extraDate, key int64) bool {
			_, isOverridden := s.overrides[key]
			return isOverridden || offer(s.generated(date, key))
		})
	}
	return s.err()
}

// Instances returns the instances that overlap r, sorted by their start.
func (o *Object) Instances(r Range, opts Options) (list []Instance, err error) {
	err = o.Each(r, opts, func(in Instance) bool {
		list = append(list, in)
		return true
	})
	slices.SortFunc(list, func(a, b Instance) int {
		if order := a.Start.Compare(b.Start); order != 0 {
			return order
		}
		return a.ID.Wall.Compare(b.ID.Wall)
	})
	return list, err
}

// Overlaps reports whether any instance overlaps r.
func (o *Object) Overlaps(r Range, opts Options) (found bool, err error) {
	err = o.Each(r, opts, func(Instance) bool {
		found = true
		return false
	})
	return found, err
}
