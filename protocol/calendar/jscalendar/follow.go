package jscalendar

import (
	"maps"
	"slices"
	"time"
)

// keepLastDay changes the until of a rule where another time of day would add or drop the last instance.
func keepLastDay(old, want Object) {
	rule := object(want["recurrenceRule"])
	until, ok := ParseLocal(rule["until"])
	if !ok || differ(object(old["recurrenceRule"]), rule, "until", "frequency") || slices.Index(frequencies, text(rule["frequency"])) > slices.Index(frequencies, "daily") {
		return
	}
	occurs := func(event Object) bool { return timeOfDay(wallOfKey(event["start"])) <= timeOfDay(until) }
	if occurs(old) && !occurs(want) {
		rule["until"] = FormatLocal(until.Truncate(day).Add(endOfDay))
	} else if !occurs(old) && occurs(want) {
		rule["until"] = FormatLocal(until.Truncate(day).Add(-time.Second))
	}
}

// follow finds out which exception each wanted one was before. If the client has left the exceptions
// alone while it changed the start or the rule, it moves them to the instances that they are meant for.
func (w *rewrite) follow(old, want Object) error {
	w.origins = map[string]string{}
	if w.before.rule != nil && equal(w.old, w.want) && differ(old, want, "start", "recurrenceRule", "timeZone", "showWithoutTime") {
		return w.move(old, want)
	}
	shift := wallOfKey(want["start"]).Sub(wallOfKey(old["start"]))
	taken := map[string]bool{}
	for key, patch := range w.want {
		if origin := FormatLocal(wallOfKey(key).Add(-shift)); w.isRekeyed && equal(w.old[origin], patch) {
			w.origins[key], taken[origin] = origin, true
		}
	}
	for key := range w.want {
		if w.origins[key] == "" && !taken[key] {
			w.origins[key] = key
		}
	}
	return nil
}

func (w *rewrite) move(old, want Object) error {
	keys := sortedKeys(w.old)
	target, err := w.targets(old, want, keys[len(keys)-1])
	if err != nil {
		return err
	}
	w.want = Object{}
	for _, origin := range keys {
		key, patch := target(origin), maps.Clone(object(w.old[origin]))
		if key == "" {
			continue
		}
		if patch["start"] != nil && differ(old, want, "timeZone", "showWithoutTime") { // a moved instance stays where it is
			for _, name := range timingNames {
				if _, isOwn := patch[name]; !isOwn {
					patch[name] = old[name]
				}
			}
		}
		w.want[key], w.origins[key] = patch, origin
	}
	return nil
}

// targets returns a function that gives the new key of an exception, or "" if its instance is gone.
//
// If the series still has its days, an exception stays on its date. If the series has moved to other
// days, the exception of its nth instance belongs to the nth instance again.
func (w *rewrite) targets(old, want Object, last string) (func(key string) string, error) {
	from, to := w.before.anchor.Wall, w.anchor().Wall
	onSameDate := func(key string) string { return FormatLocal(wallOfKey(key).Add(timeOfDay(to) - timeOfDay(from))) }
	horizon := max(last, FormatLocal(to.Truncate(day).Add(endOfDay)))
	oldDates, err := w.ruleDates(w.before, horizon, 0)
	if err != nil {
		return nil, err
	}
	newDates, err := w.ruleDates(w.exceptions(), onSameDate(horizon), len(oldDates))
	if err != nil {
		return nil, err
	}
	isNew := func(key string) bool {
		_, found := slices.BinarySearch(newDates, key)
		return found
	}
	keepsDays := !haveSamePace(object(old["recurrenceRule"]), object(want["recurrenceRule"])) ||
		slices.ContainsFunc(oldDates, func(key string) bool { return onSameDate(key) == FormatLocal(to) }) || isNew(onSameDate(FormatLocal(from)))
	return func(key string) string {
		switch nth, wasGenerated := slices.BinarySearch(oldDates, key); {
		case !wasGenerated:
			return onSameDate(key)
		case want["recurrenceRule"] == nil && old["recurrenceRule"] != nil:
		case keepsDays && isNew(onSameDate(key)):
			return onSameDate(key)
		case !keepsDays && nth < len(newDates):
			return newDates[nth]
		}
		return ""
	}, nil
}

// haveSamePace reports whether two rules occur equally often, on whichever days.
func haveSamePace(a, b Object) bool {
	length := func(rule Object, name string) int {
		list, _ := rule[name].([]any)
		return max(1, len(list))
	}
	interval := func(rule Object) int {
		n, _ := integer(rule["interval"])
		return max(1, n)
	}
	return !differ(a, b, "frequency") && interval(a) == interval(b) &&
		!slices.ContainsFunc([]string{"byDay", "byMonthDay", "byMonth"}, func(name string) bool { return length(a, name) != length(b, name) })
}
