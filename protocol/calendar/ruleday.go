package calendar

import (
	"slices"
	"time"
)

// matchesDay reports whether a day passes all parts of the rule that are about days.
func (w *walker) matchesDay(t time.Time) bool {
	year, month, day := t.Date()
	switch {
	case !allows(w.ByMonth, int(month)):
		return false
	case len(w.ByMonthDay) > 0 && !hasOrdinal(w.ByMonthDay, day, daysInMonth(year, month)):
		return false
	case len(w.ByYearDay) > 0 && !hasOrdinal(w.ByYearDay, t.YearDay(), daysInYear(year)):
		return false
	case len(w.ByDay) > 0 && !w.matchesWeekday(t):
		return false
	}
	return len(w.ByWeekNo) == 0 || w.matchesWeek(t)
}

func (w *walker) matchesWeekday(t time.Time) bool {
	ordinals := w.ordinals[t.Weekday()]
	if len(ordinals) == 0 || !w.monthly || has(ordinals, 0) {
		return len(ordinals) > 0
	}
	day, days := t.Day(), daysInMonth(t.Year(), t.Month())
	if w.Freq == "YEARLY" && len(w.ByMonth) == 0 {
		day, days = t.YearDay(), daysInYear(t.Year())
	}
	return has(ordinals, (day-1)/7+1) || has(ordinals, -(days-day)/7-1)
}

// matchesWeek numbers weeks as ISO 8601 does: a week belongs to the year of its fourth day.
func (w *walker) matchesWeek(t time.Time) bool {
	fourth := t.AddDate(0, 0, 3-int((t.Weekday()-w.WeekStart+7)%7))
	number := (fourth.YearDay()-1)/7 + 1
	return hasOrdinal(w.ByWeekNo, number, number+(daysInYear(fourth.Year())-fourth.YearDay())/7)
}

// allows reports whether a sorted list is empty or has n.
func allows(list []int, n int) bool { return len(list) == 0 || has(list, n) }

// hasOrdinal reports whether a sorted list names the nth of total things, counted from either end.
func hasOrdinal(list []int, n, total int) bool { return has(list, n) || has(list, n-total-1) }

func has(sorted []int, n int) bool {
	_, found := slices.BinarySearch(sorted, n)
	return found
}

func daysInMonth(year int, month time.Month) int {
	return time.Date(year, month+1, 0, 0, 0, 0, 0, time.UTC).Day()
}

func daysInYear(year int) int { return 337 + daysInMonth(year, time.February) }
