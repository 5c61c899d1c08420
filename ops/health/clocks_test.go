package health

import (
	"strings"
	"testing"
	"time"
)

func TestWrongClocksAreTold(t *testing.T) {
	for name, c := range map[string]struct {
		ahead map[string]time.Duration
		want  []string // the beginnings of what is told
	}{
		"alone":              {map[string]time.Duration{"n1": 0}, nil},
		"a little apart":     {map[string]time.Duration{"n1": 0, "n2": 20 * time.Second, "n3": -5 * time.Second}, nil},
		"one an hour ahead":  {map[string]time.Duration{"n1": 0, "n2": time.Hour + time.Second, "n3": time.Second}, []string{"the clock of n2 is 1h0m0s ahead of the other nodes"}},
		"this one is behind": {map[string]time.Duration{"n1": 0, "n2": time.Minute, "n3": time.Minute}, []string{"the clock of n1 is 1m0s behind the other nodes"}},
		"one of two":         {map[string]time.Duration{"n1": 0, "n2": time.Hour}, []string{"the clock of n2 is 1h0m0s ahead of another node, and it is unclear"}},
		"all three": {map[string]time.Duration{"n1": 0, "n2": time.Hour, "n3": 2 * time.Hour},
			[]string{"the clock of n2 is 1h0m0s ahead of another", "the clock of n3 is 2h0m0s ahead of another"}},
	} {
		got := WrongClocks(c.ahead)
		if len(got) != len(c.want) {
			t.Errorf("%s: %v", name, got)
			continue
		}
		for i := range got {
			if !strings.HasPrefix(got[i].Problem.EN, c.want[i]) {
				t.Errorf("%s: %q, want %q", name, got[i].Problem.EN, c.want[i])
			}
		}
	}
}

// A node whose clock is years off would else replace the certificate that mail clients see by one that they refuse.
func TestTimeIsThatOfMostNodes(t *testing.T) {
	const year = 365 * 24 * time.Hour
	right := time.Date(2027, 1, 2, 3, 4, 5, 0, time.UTC)
	for name, c := range map[string]struct {
		off   time.Duration // of this node's clock
		ahead map[string]time.Duration
		want  time.Duration // how far the time is off then
	}{
		"alone":                       {3 * year, map[string]time.Duration{"n1": 0}, 3 * year},
		"ahead":                       {3 * year, map[string]time.Duration{"n1": 0, "n2": -3 * year, "n3": -3 * year}, 0},
		"behind":                      {-year, map[string]time.Duration{"n1": 0, "n2": year, "n3": year}, 0},
		"another one is wrong":        {0, map[string]time.Duration{"n1": 0, "n2": year, "n3": 0}, 0},
		"one of two, whichever it is": {0, map[string]time.Duration{"n1": 0, "n2": -year}, 0},
	} {
		if got := TimeOfMost(right.Add(c.off), c.ahead).Sub(right); got != c.want {
			t.Errorf("%s: off by %v, want %v", name, got, c.want)
		}
	}
}
