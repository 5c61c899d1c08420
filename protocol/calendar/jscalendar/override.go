package jscalendar

import (
	"slices"

	"github.com/quorumail/quorumail/protocol/calendar"
	"github.com/quorumail/quorumail/protocol/calendar/lunar"
)

// maxOverrideBytes bounds the overrides that one change writes. Each is a copy of the whole event, so
// a small patch could otherwise take any amount of memory.
const maxOverrideBytes = 2 << 20

// bookkeeping are the properties that each item has its own value of. Patches leave them out.
var bookkeeping = []string{"created", "updated", "sequence"}

// inherited returns what the instance with a key would be without an override.
func inherited(base Object, key string) Object {
	event := without(base, slices.Concat(seriesNames, bookkeeping)...)
	event["start"] = key
	return event
}

func (s *Series) readOverrides(base Object) Object {
	overrides := Object{}
	if !s.Object.IsRecurring() && s.Object.Main().Prop("EXDATE") == nil {
		return overrides
	}
	x := s.exceptions()
	for key := range x.added {
		overrides[key] = Object{}
	}
	for key, item := range x.items {
		if s.budget.Spend(len(base) + len(object(base["participants"]))); s.budget.Err() == nil {
			overrides[key] = s.diff(inherited(base, key), without(s.readItem(item), bookkeeping...))
		}
	}
	for key := range x.excluded {
		overrides[key] = Object{"excluded": true}
	}
	return overrides
}

// rewrite is one change of the exceptions of a series, after its master has been changed.
type rewrite struct {
	*Series
	before    *exceptions
	old, want Object            // the recurrenceOverrides
	origins   map[string]string // for each key of want, the key that it had before
	isRekeyed bool              // all recurrence ids must be written again
	dates     []string          // of the new rule; nil until they are needed
}

func (s *Series) writeOverrides(before *exceptions, old, want Object) (err error) {
	w := &rewrite{Series: s, before: before, old: object(old["recurrenceOverrides"]), want: object(want["recurrenceOverrides"]),
		isRekeyed: s.anchor() != before.anchor}
	if equal(old, want) || w.old == nil && want["recurrenceOverrides"] == nil {
		return nil
	}
	if err := w.check(want["recurrenceOverrides"]); err != nil {
		return err
	}
	if err := w.follow(old, want); err != nil {
		return err
	}
	if master := s.Object.Master(); master != nil {
		if err := w.writeDates(master); err != nil {
			return err
		}
	}
	return w.writeItems(old, want)
}

func (w *rewrite) check(overrides any) error {
	if overrides != nil && w.want == nil {
		return invalid("recurrenceOverrides", "must be an object")
	}
	for key, patch := range w.want {
		if wall, ok := ParseLocal(key); object(patch) == nil || w.old[key] == nil && (!ok || FormatLocal(wall) != key) {
			return invalid("recurrenceOverrides", "must map local dates and times to patches")
		}
	}
	return nil
}

func (w *rewrite) isExcluded(key string) bool { return object(w.want[key])["excluded"] == true }

// isGenerated reports whether the new rule has a date.
func (w *rewrite) isGenerated(key string) (found bool, err error) {
	if w.dates == nil {
		w.dates, err = w.ruleDates(w.exceptions(), slices.Max(sortedKeys(w.want)), 0)
	}
	_, found = slices.BinarySearch(w.dates, key)
	return found, err
}

// writeDates brings EXDATE and RDATE up to date.
func (w *rewrite) writeDates(master *calendar.Component) error {
	_, isLunar := ruleOf(master)
	w.keepDates(master, "EXDATE", w.before.anchor, func(key string) bool { return !w.isRekeyed && w.isExcluded(key) })
	if !isLunar {
		w.keepDates(master, "RDATE", w.before.anchor, func(key string) bool { return !w.isRekeyed && w.want[key] != nil })
	}
	now := w.exceptions()
	for _, key := range sortedKeys(w.want) {
		t := now.anchor
		t.Wall = wallOfKey(key)
		switch {
		case w.isExcluded(key) && !now.excluded[key]:
			w.addDate(master, "EXDATE", t)
		case w.isExcluded(key) || now.added[key] || !w.isRekeyed && !w.before.added[key] && equal(w.old[key], w.want[key]):
		default:
			if found, err := w.isGenerated(key); err != nil {
				return err
			} else if !found {
				w.addDate(master, "RDATE", t)
			}
		}
	}
	return nil
}

func (w *rewrite) writeItems(old, want Object) error {
	main, anchor := w.Object.Main(), w.anchor()
	kept := map[*calendar.Component]bool{main: true}
	isBaseChanged := !equal(inherited(old, ""), inherited(want, ""))
	for _, key := range sortedKeys(w.want) {
		item, patch := w.before.items[w.origins[key]], object(w.want[key])
		isSame := !w.isRekeyed && w.origins[key] == key && equal(w.old[key], patch)
		if w.isExcluded(key) || isSame && !isBaseChanged || item == nil && len(patch) == 0 {
			kept[item] = kept[item] || isSame
			continue
		}
		id := anchor
		id.Wall = wallOfKey(key)
		if item == nil && w.Object.Master() == nil {
			return invalid("recurrenceOverrides", "cannot add to single instances of a series")
		} else if item == nil {
			item = w.addOverride(calendar.Instance{Item: main, ID: id, Local: id, End: w.span(id, w.durationOf(main), nil).End})
		} else if w.isRekeyed || w.origins[key] != key {
			item.Prop("RECURRENCE-ID").SetTime(id)
			w.touch(item, true)
		}
		if err := w.writeOverride(item, patched(inherited(want, key), patch)); err != nil {
			return err
		}
		kept[item] = true
	}
	w.removeItems(func(item *calendar.Component) bool { return !kept[item] })
	return nil
}

// addOverride adds an item that describes one instance as it is.
func (s *Series) addOverride(in calendar.Instance) *calendar.Component {
	item := s.Object.Detach(in)
	// A DTEND cannot express nominal days, and an event without a length has none (RFC 5545 §3.8.2.2).
	if in.Item.Prop("DTEND") == nil && s.span(in.Local, s.durationOf(in.Item), nil).End.Equal(in.End) {
		item.Remove("DTEND")
		if p := in.Item.Prop("DURATION"); p != nil {
			item.Props = append(item.Props, p.Clone())
		}
	}
	lunar.ClearYearly(item)
	s.Object.Root.Children = append(s.Object.Root.Children, item)
	s.touch(item, false)
	return item
}

func (s *Series) writeOverride(item *calendar.Component, want Object) error {
	want, err := Normalize(want)
	if err != nil {
		return err
	}
	for _, name := range slices.Concat(bookkeeping, []string{"uid"}) {
		put(want, name, s.readItem(item)[name])
	}
	if err := s.writeItem(item, want); err != nil {
		return err
	}
	size := len(item.Encode())
	if s.writtenBytes += size; s.writtenBytes > maxOverrideBytes {
		return ErrTooLarge
	}
	s.budget.Spend(size / 8)
	return s.budget.Err()
}
