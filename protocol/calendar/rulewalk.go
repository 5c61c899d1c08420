package calendar

import (
	"slices"
	"time"
)

// walker generates the wall times of a rule. A period is one step of FREQ: a year, a month, and so
// on. Its times are each of its matching days, or the period itself if it is shorter than a day, plus
// each of the offsets.
type walker struct {
	Rule              // with the parts that follow from the start
	start    int64    // DTSTART
	first    int64    // the start of period 0: in months for YEARLY and MONTHLY, otherwise in seconds
	unit     int64    // the length of a period, in the same unit
	monthly  bool     // they count months
	offsets  []int64  // sorted
	ordinals [7][]int // the Nth values of BYDAY for each weekday, sorted
	budget   *Budget
}

var periodSeconds = map[string]int64{"WEEKLY": 7 * daySeconds, "DAILY": daySeconds, "HOURLY": 3600, "MINUTELY": 60, "SECONDLY": 1}

// walk calls yield in order for the wall times of the rule from "from" to "to", both included, until
// yield returns false or the budget is used up. The caller applies UNTIL through "to".
//
// RFC 5545 §3.3.10: the start counts as the first occurrence, even if the rule does not match it.
// walk never yields it.
func (r *Rule) walk(start, from, to int64, budget *Budget, yield func(wall int64) bool) {
	if !budget.Spend(1 + len(r.ByDay)) {
		return
	}
	w, left := newWalker(r, start, budget), r.Count-1
	period, to := int64(0), min(to, lastWall)
	if r.Count == 0 && from > start { // without COUNT, the earlier periods do not matter
		period = w.periodAt(min(from, lastWall))
	}
	emit := func(wall int64) bool {
		if wall <= start {
			return budget.Spend(1)
		}
		if left--; wall > to || r.Count > 0 && left < 0 || !budget.Spend(1) {
			return false
		}
		return (wall < from || yield(wall)) && left != 0
	}
	var bases []int64
	for w.periodStart(period) <= to && left != 0 && budget.Spend(1) {
		if bases, period = w.bases(period, bases[:0]); !w.each(bases, emit) {
			return
		}
	}
}

func newWalker(r *Rule, start int64, budget *Budget) *walker {
	t := fromUnix(start)
	w := &walker{Rule: *r, start: start, unit: periodSeconds[r.Freq], budget: budget}
	switch r.Freq {
	case "YEARLY":
		w.monthly, w.unit, w.first = true, 12, int64(t.Year())*12
	case "MONTHLY":
		w.monthly, w.unit, w.first = true, 1, monthNumber(t)
	case "WEEKLY":
		w.first = startOfDay(start) - int64((t.Weekday()-r.WeekStart+7)%7)*daySeconds
	default:
		w.first = floorDiv(start, w.unit) * w.unit
	}
	w.fillInDays(t)
	for _, d := range w.ByDay {
		w.ordinals[d.Day] = append(w.ordinals[d.Day], d.Nth)
	}
	for _, list := range w.ordinals {
		slices.Sort(list)
	}
	w.offsets = []int64{0}
	w.expandOffsets(r.ByHour, t.Hour(), 3600)
	w.expandOffsets(r.ByMinute, t.Minute(), 60)
	w.expandOffsets(r.BySecond, t.Second(), 1)
	return w
}

// fillInDays takes from the start what the rule does not say about its days.
func (w *walker) fillInDays(start time.Time) {
	if len(w.ByDay)+len(w.ByMonthDay)+len(w.ByYearDay) > 0 {
		return
	}
	switch {
	case w.Freq == "WEEKLY" || w.Freq == "YEARLY" && len(w.ByWeekNo) > 0:
		w.ByDay = []Weekday{{Day: start.Weekday()}}
	case w.monthly:
		w.ByMonthDay = []int{start.Day()}
		if w.Freq == "YEARLY" && len(w.ByMonth) == 0 {
			w.ByMonth = []int{int(start.Month())}
		}
	}
}

// expandOffsets multiplies the offsets by the hours, minutes or seconds, if a period has several.
func (w *walker) expandOffsets(values []int, ofStart int, unitSeconds int64) {
	if !w.monthly && w.unit <= unitSeconds {
		return
	}
	if len(values) == 0 {
		values = []int{ofStart}
	}
	var offsets []int64
	for _, offset := range w.offsets {
		for _, n := range values {
			if n < 60 { // a leap second has no wall time
				offsets = append(offsets, offset+int64(n)*unitSeconds)
			}
		}
	}
	w.offsets = offsets
	w.budget.Spend(len(offsets))
}

func monthNumber(t time.Time) int64 { return int64(t.Year())*12 + int64(t.Month()) - 1 }

func startOfMonth(number int64) int64 {
	return time.Date(int(number/12), time.Month(number%12+1), 1, 0, 0, 0, 0, time.UTC).Unix()
}

func (w *walker) stride() int64 { return w.unit * int64(w.Interval) }

func (w *walker) periodStart(period int64) int64 {
	at := w.first + period*w.stride()
	if w.monthly {
		return startOfMonth(at)
	}
	return at
}

// periodAt returns the last period that starts at or before a wall time.
func (w *walker) periodAt(wall int64) int64 {
	if w.monthly {
		wall = monthNumber(fromUnix(wall))
	}
	return floorDiv(wall-w.first, w.stride())
}

// bases appends the times of a period to which the offsets are added, and returns the next period
// that can have any.
func (w *walker) bases(period int64, list []int64) (_ []int64, next int64) {
	start := w.periodStart(period)
	switch {
	case w.monthly:
		for i := range w.unit {
			if month := w.first + period*w.stride() + i; allows(w.ByMonth, int(month%12+1)) {
				list = w.appendDays(list, startOfMonth(month), startOfMonth(month+1))
			}
		}
	case w.unit >= daySeconds:
		list = w.appendDays(list, start, start+w.unit)
	default:
		if length := w.rejected(fromUnix(start)); length > 0 {
			return list, w.periodAt(floorDiv(start, length)*length+length-1) + 1
		}
		list = append(list, start)
	}
	return list, period + 1
}

// rejected returns the length of the day, hour, minute or second in which a period of less than a
// day fails the rule. It returns 0 if the period matches.
func (w *walker) rejected(t time.Time) (seconds int64) {
	switch {
	case !w.matchesDay(t):
		return daySeconds
	case !allows(w.ByHour, t.Hour()):
		return 3600
	case w.unit <= 60 && !allows(w.ByMinute, t.Minute()):
		return 60
	case w.unit == 1 && !allows(w.BySecond, t.Second()):
		return 1
	}
	return 0
}

func (w *walker) appendDays(list []int64, from, end int64) []int64 {
	w.budget.Spend(int((end - from) / daySeconds))
	for day := from; day < end; day += daySeconds {
		if w.matchesDay(fromUnix(day)) {
			list = append(list, day)
		}
	}
	return list
}

// each emits the times of a period, and reports whether the walk goes on.
func (w *walker) each(bases []int64, emit func(int64) bool) bool {
	total := len(bases) * len(w.offsets)
	at := func(i int) int64 { return bases[i/len(w.offsets)] + w.offsets[i%len(w.offsets)] }
	if len(w.BySetPos) == 0 || total == 0 {
		for i := range total {
			if !emit(at(i)) {
				return false
			}
		}
		return true
	}
	var chosen []int
	for _, position := range w.BySetPos {
		if position > 0 && position <= total {
			chosen = append(chosen, position-1)
		} else if position < 0 && -position <= total {
			chosen = append(chosen, total+position)
		}
	}
	slices.Sort(chosen)
	return w.budget.Spend(len(w.BySetPos)) && !slices.ContainsFunc(slices.Compact(chosen), func(i int) bool { return !emit(at(i)) })
}
