package space

import (
	"slices"
	"time"
)

const (
	day      = 24 * time.Hour
	weekDays = 7
	// minDays is the shortest history whose median ignores one unusual day.
	minDays = 3
	// keptDays has five values for each day of the week.
	keptDays = 5 * weekDays
)

// growth is the history of one disk. Its days are 24 hours of observation by the monotonic clock, not
// calendar days, so a wrong or changed system time cannot affect it.
type growth struct {
	Days []int64 `json:"days"` // bytes by which the disk filled on each day, the oldest first

	// The day that is not complete yet.
	Bytes    int64         `json:"bytes"`
	Observed time.Duration `json:"observed_ns"`
}

// add records that the disk filled by bytes during elapsed, which is much less than a day.
func (g *growth) add(bytes int64, elapsed time.Duration) {
	g.Bytes += bytes
	if g.Observed += elapsed; g.Observed >= day {
		g.Days = append(g.Days[max(0, len(g.Days)+1-keptDays):], g.Bytes)
		g.Bytes, g.Observed = 0, g.Observed-day
	}
}

// daily estimates the growth per day. It needs minDays of history. Medians ignore what happens only
// once, such as an import, a purge or a larger disk.
func (g *growth) daily() int64 {
	typical := median(g.Days)
	if len(g.Days) >= minDays*weekDays {
		typical = typicalWeek(g.Days) / weekDays
	}
	if len(g.Days) < weekDays {
		return typical
	}
	// A rate that has held for a whole week is the new normal, although the medians do not show it yet.
	return max(typical, slices.Min(g.Days[len(g.Days)-weekDays:]))
}

// typicalWeek adds up the median of each day of the week, so quiet weekends and weekly clean-ups count.
func typicalWeek(days []int64) (sum int64) {
	var byWeekday [weekDays][]int64
	for i, bytes := range days {
		byWeekday[i%weekDays] = append(byWeekday[i%weekDays], bytes)
	}
	for _, values := range byWeekday {
		sum += median(values)
	}
	return sum
}

func median(values []int64) int64 {
	sorted := slices.Sorted(slices.Values(values))
	return (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2
}
