package jscalendar

import (
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/protocol/calendar"
)

// exceptions is how a series differed from its rule at one moment. The keys of its maps are those of
// recurrenceOverrides.
type exceptions struct {
	anchor   calendar.Time
	items    map[string]*calendar.Component // the overrides
	excluded map[string]bool                // by EXDATE
	added    map[string]bool                // by RDATE, apart from the dates of a lunar rule
	rule     *calendar.Object               // the master without exceptions; nil if there is no master
}

func (s *Series) exceptions() *exceptions {
	x := &exceptions{anchor: s.anchor(), items: map[string]*calendar.Component{}, excluded: map[string]bool{}, added: map[string]bool{}}
	main := s.Object.Main()
	for _, item := range s.Object.Items() {
		if item != main {
			x.items[FormatLocal(s.wallLike(item.Time("RECURRENCE-ID"), x.anchor))] = item
		}
	}
	if main.Prop("RECURRENCE-ID") != nil {
		return x
	}
	_, isLunar := ruleOf(main)
	plain := &calendar.Component{Name: main.Name}
	for _, p := range main.Props {
		switch {
		case p.Name == "EXDATE":
			s.addKeys(x.excluded, p, x.anchor)
		case p.Name == "RDATE" && !isLunar:
			s.addKeys(x.added, p, x.anchor)
		case p.Name == "DTSTART" || p.Name == "RRULE" || p.Name == "RDATE":
			plain.Props = append(plain.Props, p)
		}
	}
	x.rule = s.Object.WithItems(plain)
	return x
}

func (s *Series) addKeys(set map[string]bool, p *calendar.Property, anchor calendar.Time) {
	times, _ := p.Times() // the dates of a stored object are valid
	for _, t := range times {
		set[FormatLocal(s.wallLike(t, anchor))] = true
	}
}

// ruleDates returns the keys of the dates of the rule, in order: all up to a key, and then so many more.
func (s *Series) ruleDates(x *exceptions, last string, more int) (keys []string, err error) {
	if x.rule == nil {
		return nil, nil
	}
	listed := len(x.rule.Main().All("RDATE")) // these come first, in any order
	err = x.rule.Each(calendar.Range{}, calendar.Options{}, func(in calendar.Instance) bool {
		keys = append(keys, FormatLocal(in.Local.Wall))
		if keys[len(keys)-1] > last {
			more--
		}
		return s.budget.Spend(4) && (more >= 0 || len(keys) <= listed)
	})
	if slices.Sort(keys); err != nil {
		return nil, err
	}
	return keys, s.budget.Err()
}

// keepDates removes the values of a master's EXDATE or RDATE properties for whose keys keep is false.
func (s *Series) keepDates(master *calendar.Component, name string, anchor calendar.Time, keep func(key string) bool) {
	master.Props = slices.DeleteFunc(master.Props, func(p *calendar.Property) bool {
		if p.Name != name {
			return false
		}
		values := strings.Split(p.Value, ",")
		kept := slices.DeleteFunc(slices.Clone(values), func(value string) bool {
			value, _, _ = strings.Cut(value, "/")
			t, err := calendar.ParseTime(value, p.Param("TZID"))
			return err == nil && !keep(FormatLocal(s.wallLike(t, anchor)))
		})
		if len(kept) < len(values) {
			p.Value = strings.Join(kept, ",")
			s.touch(master, true)
		}
		return len(kept) == 0
	})
}

func (s *Series) addDate(master *calendar.Component, name string, t calendar.Time) {
	master.Add(name, "").SetTime(t)
	s.touch(master, true)
}

func (s *Series) removeItems(gone func(*calendar.Component) bool) {
	s.Object.Root.RemoveComponents(func(c *calendar.Component) bool { return c.Name == calendar.Event && gone(c) })
	s.index = nil
}

// wallOfKey is for keys that are known to be valid.
func wallOfKey(key any) time.Time {
	t, _ := ParseLocal(key)
	return t
}

func isRange(item *calendar.Component) bool {
	return strings.EqualFold(item.Prop("RECURRENCE-ID").Param("RANGE"), "THISANDFUTURE")
}
