package reports

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumail/quorumail/protocol/dmarc"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
)

// Summary is what the reports of one kind say of one domain.
type Summary struct {
	Domain  string `json:"domain"`
	Kind    Kind   `json:"kind"`
	Reports int    `json:"reports"`
	Counts
	// Reporters are those who say so, and Sources the clients (DMARC) or our servers that failed (TLS): most failures first, at most maxListed.
	Reporters []Source `json:"reporters"`
	Sources   []Source `json:"sources"`
}

// Counts are of messages (DMARC) or sessions (TLS).
type Counts struct {
	Passed  uint64 `json:"passed"`
	Failed  uint64 `json:"failed"`
	Stopped uint64 `json:"stopped"` // failed messages that were refused or filed as spam
}

func (c *Counts) add(more Counts) {
	*c = Counts{c.Passed + more.Passed, c.Failed + more.Failed, c.Stopped + more.Stopped}
}

// Source is a part of the counts.
type Source struct {
	Name    string `json:"name"`
	Problem string `json:"problem,omitempty"` // of TLS
	Counts
}

const maxListed = 200

// Sum sums up the reports that begin at since or later, by domain and kind: those about a domain and the names below it, or with "" all.
func Sum(v *state.View, domain string, since time.Time) ([]Summary, error) {
	out, places := []Summary{}, map[topic]int{}
	err := receivedReports.Each(v, record.Site, "", func(row record.Row[received]) bool {
		r := row.Value
		if r.Begin.Before(since) || domain != "" && !dmarc.Within(r.Domain, domain) {
			return true
		}
		t := topic{kind: r.Kind, domain: r.Domain}
		if _, known := places[t]; !known {
			places[t] = len(out)
			out = append(out, Summary{Domain: r.Domain, Kind: r.Kind})
		}
		s := &out[places[t]]
		s.Reports++
		s.add(r.Total)
		s.Reporters, s.Sources = append(s.Reporters, Source{Name: r.Reporter, Counts: r.Total}), append(s.Sources, r.Sources...)
		return true
	})
	for i, s := range out {
		out[i].Reporters, out[i].Sources = worst(s.Reporters, maxListed), worst(s.Sources, maxListed)
	}
	slices.SortFunc(out, func(a, b Summary) int { return cmp.Or(cmp.Compare(a.Domain, b.Domain), cmp.Compare(a.Kind, b.Kind)) })
	return out, err
}

// worst adds up the sources that are the same, and keeps those with most failures.
func worst(all []Source, most int) []Source {
	byName := func(a, b Source) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Problem, b.Problem)) }
	slices.SortFunc(all, byName)
	out := []Source{}
	for _, s := range all {
		if n := len(out); n > 0 && byName(out[n-1], s) == 0 {
			out[n-1].add(s.Counts)
		} else {
			out = append(out, s)
		}
	}
	slices.SortFunc(out, func(a, b Source) int {
		return cmp.Or(cmp.Compare(b.Failed, a.Failed), cmp.Compare(b.Passed, a.Passed), byName(a, b))
	})
	return out[:min(len(out), most)]
}
