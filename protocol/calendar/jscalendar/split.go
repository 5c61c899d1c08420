package jscalendar

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/quorumail/quorumail/protocol/calendar"
	"github.com/quorumail/quorumail/protocol/calendar/lunar"
)

// Split returns the instances before the one with a recurrence id, and the others, as two series.
// The later one gets the given UID. If there are no earlier instances, head is nil and tail keeps the
// UID. The Series itself does not change.
func (s *Series) Split(id time.Time, uid string) (head, tail *Series, err error) {
	if _, err := s.find(id); err != nil {
		return nil, nil, err
	}
	if len(s.Object.Main().All("RRULE")) > 1 {
		return nil, nil, invalid("recurrenceRule", "is one of several rules, so the series cannot be split")
	}
	key := FormatLocal(id)
	dates, err := s.ruleDates(s.exceptions(), key, 0)
	if err != nil {
		return nil, nil, err
	}
	earlier, _ := slices.BinarySearch(dates, key)
	head, tail = Open(s.Object.Clone(), s.budget), Open(s.Object.Clone(), s.budget)
	head.Memory, tail.Memory = s.Memory, s.Memory
	if err := cmp.Or(head.endBefore(key, dates, earlier), tail.beginAt(key, dates, earlier)); err != nil {
		return nil, nil, err
	}
	if found, err := head.hasInstances(); !found || err != nil {
		return nil, tail, err
	}
	tail.rename(uid)
	return head, tail, nil
}

// keepOnly removes the exceptions for whose keys keep is false.
func (s *Series) keepOnly(keep func(key string) bool) {
	anchor := s.anchor()
	if master := s.Object.Master(); master != nil {
		s.keepDates(master, "EXDATE", anchor, keep)
		s.keepDates(master, "RDATE", anchor, keep)
	}
	s.removeItems(func(item *calendar.Component) bool {
		id := item.Time("RECURRENCE-ID")
		return !id.IsZero() && !keep(FormatLocal(s.wallLike(id, anchor)))
	})
}

// endBefore drops the instances from a key on. The first n of the rule's dates are before it.
func (s *Series) endBefore(key string, dates []string, n int) error {
	master := s.Object.Master()
	if master == nil {
		s.keepOnly(func(k string) bool { return k < key })
		return nil
	}
	r, isLunar := ruleOf(master)
	s.keepOnly(func(k string) bool { return k < key })
	switch s.touch(master, true); {
	case n == 0: // DTSTART is an instance unless it is excluded
		master.Remove("RRULE")
		s.addDate(master, "EXDATE", s.anchor())
		return nil
	case r == nil || n == len(dates):
		return nil
	case r.Count > 0:
		r.Count = n
	default: // the end of the day before, so that the series keeps its instances if it is moved a little
		r.Until = calendar.Time{Wall: wallOfKey(max(dates[n-1], FormatLocal(wallOfKey(key).Truncate(day).Add(-time.Second))))}
	}
	return s.replaceRule(master, r, isLunar)
}

// beginAt drops the instances before a key. The first n of the rule's dates are before it.
func (s *Series) beginAt(key string, dates []string, n int) error {
	master := s.Object.Master()
	if master == nil {
		s.keepOnly(func(k string) bool { return k >= key })
		return nil
	}
	if err := s.continueRangeBefore(key); err != nil {
		return err
	}
	r, isLunar := ruleOf(master)
	start := key
	if n < len(dates) { // an instance that an RDATE adds must not become the start, which would shift the rule
		start = dates[n]
	}
	s.keepOnly(func(k string) bool { return k >= key })
	if n == 0 {
		return nil
	}
	s.keepDates(master, "RDATE", s.anchor(), func(k string) bool { return k != start })
	if err := s.writeItem(master, patched(s.readItem(master), Object{"start": start})); err != nil || r == nil {
		return err
	}
	if n == len(dates) {
		master.Remove("RRULE")
		return nil
	} else if r.Count == 0 {
		return nil
	}
	r.Count, r.Until = r.Count-n, calendar.Time{}
	return s.replaceRule(master, r, isLunar)
}

// continueRangeBefore keeps the effect of the last override with RANGE=THISANDFUTURE before a key.
func (s *Series) continueRangeBefore(key string) error {
	items := s.exceptions().items
	for _, k := range slices.Backward(slices.Sorted(maps.Keys(items))) {
		if k < key && isRange(items[k]) {
			return s.continueRange(items[k], key)
		}
	}
	return nil
}

// replaceRule keeps the dates of a lunar rule. Those computed from a later start could differ, because
// not every year has each leap month and each thirtieth day.
func (s *Series) replaceRule(master *calendar.Component, r *calendar.Rule, isLunar bool) error {
	dates := master.All("RDATE")
	if err := s.setRule(master, r, isLunar); err != nil || !isLunar {
		return err
	}
	master.Remove("RDATE")
	if master.Props = append(master.Props, dates...); len(dates) == 0 {
		lunar.ClearYearly(master)
	}
	return nil
}

// rename makes the series a new one. Without DTSTAMP, Finish gives it new time stamps.
func (s *Series) rename(uid string) {
	s.Object.UID = uid
	for _, item := range s.Object.Items() {
		item.SetText("UID", uid)
		item.Remove("SEQUENCE", "CREATED", "DTSTAMP")
		s.touch(item, false)
	}
}

func mergeKeys(keys []string, more map[string]bool) []string {
	return slices.Sorted(slices.Values(slices.AppendSeq(keys, maps.Keys(more))))
}

// UpdateFollowing changes a whole series, usually the tail of Split, in the way in which want differs
// from old. Both describe the instance with a recurrence id, together with a recurrenceRule.
func (s *Series) UpdateFollowing(id time.Time, old, want Object) error {
	want, err := Normalize(want)
	if err != nil {
		return err
	}
	in, err := s.find(id)
	isOverridden := err == nil && in.Item != s.Object.Main()
	if err != nil && !errors.Is(err, ErrNoInstance) { // a tail of one instance no longer recurs
		return err
	}
	patch := s.diff(without(old, "recurrenceRule"), without(want, "recurrenceRule"))
	event := s.Event()
	changed := patched(event, patch)
	if differ(old, want, "recurrenceRule") {
		changed["recurrenceRule"] = remainingRule(object(old["recurrenceRule"]), object(event["recurrenceRule"]), want["recurrenceRule"])
	}
	if start, ok := ParseLocal(patch["start"]); ok {
		from := id
		if isOverridden && isRange(in.Item) { // it has moved the following instances already
			from = in.Local.Wall
		}
		changed["start"] = FormatLocal(wallOfKey(event["start"]).Add(start.Sub(from)))
	}
	switch err := s.Update(changed); {
	case err != nil || !isOverridden:
		return err
	case slices.Contains(s.Object.Items(), in.Item):
		return s.writeOverride(in.Item, patched(s.readItem(in.Item), patch))
	case !s.Object.IsRecurring(): // the instance is all that is left
		return s.writeOverride(s.Object.Main(), want)
	}
	return nil
}

// remainingRule returns the wanted rule of a tail. A count that the client has left as it was is that
// of the whole series, so the tail keeps its part of it.
func remainingRule(whole, tail Object, want any) any {
	if rule := object(want); rule["count"] != nil && !differ(whole, rule, "count") {
		return patched(rule, Object{"count": cmp.Or[any](tail["count"], 1.0)})
	}
	return want
}
