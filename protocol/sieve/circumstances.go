package sieve

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
)

const (
	defaultTracking = 7 * day
	maxTracking     = 30 * day
)

// RFC 7352 §3
var duplicateTest = &definition{
	needs: "duplicate",
	tags: []parameter{
		{name: ":handle", takes: aString}, {name: ":header", group: "id", takes: aString}, {name: ":uniqueid", group: "id", takes: aString},
		{name: ":seconds", takes: aNumber}, {name: ":last"},
	},
	holds: (*run).duplicate,
}

func (r *run) duplicate(n *node) bool {
	id := n.text(":uniqueid")
	if !n.has(":uniqueid") {
		id = strings.TrimSpace(r.firstField(cmp.Or(n.text(":header"), "Message-ID")))
	}
	entry := Tracked{ID: digest(n.text(":handle"), id), For: defaultTracking}
	if n.has(":seconds") {
		entry.For = period(n.number(":seconds"), time.Second, maxTracking)
	}
	if id == "" && !n.has(":uniqueid") || entry.For == 0 {
		return false
	}
	seen := r.ask(r.in.Host.Seen, entry.ID)
	switch i := slices.IndexFunc(r.tracked, func(t Tracked) bool { return t.ID == entry.ID }); {
	case seen && !n.has(":last"): // §3.3: the time runs from the first message
	case i >= 0:
		r.tracked[i].For = max(r.tracked[i].For, entry.For)
	case len(r.tracked) == maxTracked:
		r.fail(i18n.New("sieve.too-many-ids", "more than %d ids for one message", maxTracked))
	default:
		r.tracked = append(r.tracked, entry)
	}
	return seen
}

// RFC 5183 §4
var environmentTest = &definition{
	needs:      "environment",
	tags:       matchTags,
	positional: []parameter{{name: "the item", takes: aString}, keyList},
	holds: func(r *run, n *node) bool {
		for _, items := range []map[string]string{r.in.Environment, fixedEnvironment} {
			if text, known := items[strings.ToLower(n.text("the item"))]; known {
				return r.matchCountingFull(n, text)
			}
		}
		return false
	},
}

var fixedEnvironment = map[string]string{"name": "Quorumail", "location": "MDA", "phase": "during", "remote-host": ""}

// RFC 5235 §3.2
var spamTest = &definition{
	needs:      "spamtest",
	tags:       slices.Concat(matchTags, []parameter{{name: ":percent", needs: "spamtestplus"}}),
	positional: []parameter{{name: keyList.name, takes: aString}},
	holds: func(r *run, n *node) bool {
		percent := max(0, r.in.Spam-1) * 100 / 99
		if n.has(":percent") || r.in.Spam == 0 {
			return r.matchVerdict(n, r.in.Spam, percent)
		}
		return r.matchVerdict(n, r.in.Spam, 1+percent*9/100)
	},
}

// RFC 5235 §3.3
var virusTest = &definition{
	needs:      "virustest",
	tags:       matchTags,
	positional: []parameter{{name: keyList.name, takes: aString}},
	holds:      func(r *run, n *node) bool { return r.matchVerdict(n, r.in.Virus, r.in.Virus) },
}

// matchVerdict counts 1 for a message that was tested, else 0 (RFC 5235 §3.1).
func (r *run) matchVerdict(n *node, given, scaled int) bool {
	if n.has(":count") {
		return r.matchCount(n, min(given, 1))
	}
	return r.match(n, strconv.Itoa(scaled))
}
