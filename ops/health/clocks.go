package health

import (
	"maps"
	"slices"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
)

// clockSlack is how far apart clocks may be without a warning. Clocks that a time service sets differ by far less, and so does the error of measuring them
// over a slow line.
const clockSlack = 30 * time.Second

// mostClocks tells how far ahead the clock is that the most nodes have, and how many have it. Ahead has for each node how far its clock is ahead of one common
// clock, whichever that is.
func mostClocks(ahead map[string]time.Duration) (right time.Duration, most int) {
	for _, candidate := range ahead {
		near := 0
		for _, d := range ahead {
			if (d - candidate).Abs() <= clockSlack {
				near++
			}
		}
		if near > most || near == most && candidate < right {
			right, most = candidate, near
		}
	}
	return right, most
}

// WrongClocks finds each node whose clock differs from that of most others.
func WrongClocks(ahead map[string]time.Duration) (out []Finding) {
	right, most := mostClocks(ahead)
	for _, name := range slices.Sorted(maps.Keys(ahead)) {
		off := ahead[name] - right
		if off.Abs() <= clockSlack {
			continue
		}
		problem := i18n.New("health.clock-skew", "the clock of %s is %s the other nodes, so its mail gets wrong dates and is retried at wrong times", name, apart(off))
		if 2*most <= len(ahead) {
			problem = i18n.New("health.clock-skew-undecided", "the clock of %s is %s another node, and it is unclear which clock is right", name, apart(off))
		}
		out = append(out, NewFinding(Warning, "clock.skew", name, problem, clockRemedy()))
	}
	return out
}

func clockRemedy() i18n.Message {
	return i18n.New("health.clock-remedy", "enable NTP on every node: `timedatectl set-ntp true`")
}

func apart(off time.Duration) i18n.Message {
	size := off.Abs().Round(time.Second)
	if size >= time.Hour {
		size = size.Round(time.Minute)
	}
	if off < 0 {
		return i18n.New("health.clock-behind", "%s behind", size)
	}
	return i18n.New("health.clock-ahead", "%s ahead of", size)
}

// TimeOfMost corrects the time of a clock that the others are so far ahead of. Where no majority shows which clock is right, it stays.
func TimeOfMost(now time.Time, ahead map[string]time.Duration) time.Time {
	if right, most := mostClocks(ahead); 2*most > len(ahead) {
		return now.Add(right)
	}
	return now
}
