package checker

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumail/quorumail/jepsen/history"
)

const (
	// pauseLimit is how long a healthy, connected quorum may acknowledge no write. The slowest failover,
	// from a leader whose disk hangs, has a target of 6 seconds on an idle machine.
	pauseLimit = 10 * time.Second
	// restartLimit replaces pauseLimit at the end of an outage, when nodes start and replay their logs.
	restartLimit = 30 * time.Second
	// onset is how long before a fault the last write may have been acknowledged, for the pause to be its effect.
	onset = 500 * time.Millisecond
	// probeLag is how long after the recovery a node may still report a readiness probe that began before it.
	probeLag = 5 * time.Second
)

// Gap says how available the system was during one period of faults and until the next.
type Gap struct {
	Fault   history.Fault // all those that were injected together
	Longest time.Duration // of the pauses that began in that time: no client had a write acknowledged
	// FailedOps counts what a client tried more than once in vain: the last Attempt is not OK.
	FailedOps int
	// NotRetried counts what was tried once, in vain.
	NotRetried int
}

// Spread sums up the gaps of all faults of one name.
type Spread struct {
	Fault                 string
	Faults                int
	Median, P99, Worst    time.Duration
	FailedOps, NotRetried int
}

// periods merges the faults that were injected together, which all end at the same moment. They are in order.
func periods(h *history.History) (merged []history.Fault) {
	for _, f := range slices.SortedStableFunc(slices.Values(h.Faults), func(a, b history.Fault) int { return cmp.Compare(a.Start, b.Start) }) {
		if len(merged) == 0 || merged[len(merged)-1].End != f.End {
			merged = append(merged, f)
			continue
		}
		p := &merged[len(merged)-1]
		p.Name, p.Nodes, p.Outage = p.Name+" + "+f.Name, slices.Concat(p.Nodes, f.Nodes), p.Outage || f.Outage
		p.HitLeader = p.HitLeader || f.HitLeader
	}
	return merged
}

// latest returns the index of the last period that began by t, or -1.
func latest(periods []history.Fault, t time.Duration) int {
	i, _ := slices.BinarySearchFunc(periods, t+1, func(f history.Fault, t time.Duration) int { return cmp.Compare(f.Start, t) })
	return i - 1
}

// pause is the time between two acknowledged writes.
type pause struct {
	from, to time.Duration
	cause    int // the index of a period; -1: it began before the first
}

func pauses(periods []history.Fault, acknowledged []time.Duration) (all []pause) {
	for i := 1; i < len(acknowledged); i++ {
		from, to := acknowledged[i-1], acknowledged[i]
		all = append(all, pause{from, to, latest(periods, min(from+onset, to-1))})
	}
	return all
}

// Availability finds the gap of every period of faults. Each pause and each failure counts for one of
// them. The last element is that of the whole run, with an empty name.
func Availability(h *history.History) []Gap {
	h = beforeSiteLoss(h)
	ok, from, to := writes(h)
	faults := periods(h)
	gaps := make([]Gap, len(faults)+1)
	for i, f := range append(faults, history.Fault{Start: from, End: to}) {
		gaps[i].Fault = f
	}
	count := func(cause int, add func(*Gap)) {
		if add(&gaps[len(faults)]); cause >= 0 {
			add(&gaps[cause])
		}
	}
	for _, p := range pauses(faults, ok) {
		count(p.cause, func(g *Gap) { g.Longest = max(g.Longest, p.to-p.from) })
	}
	for _, o := range lastFailures(h) {
		switch {
		case o.Invoke > to || o.Return < from:
		case o.Attempt > 1:
			count(latest(faults, o.Return), func(g *Gap) { g.FailedOps++ })
		default:
			count(latest(faults, o.Return), func(g *Gap) { g.NotRetried++ })
		}
	}
	return gaps
}

// Quantiles sums up gaps by the names of their faults, sorted by name. The whole run's is left out.
func Quantiles(gaps []Gap) []Spread {
	by := map[string][]Gap{}
	for _, g := range gaps {
		if g.Fault.Name != "" {
			by[g.Fault.Name] = append(by[g.Fault.Name], g)
		}
	}
	var all []Spread
	for name, gs := range by {
		s := Spread{Fault: name, Faults: len(gs)}
		var ts []time.Duration
		for _, g := range gs {
			ts = append(ts, g.Longest)
			s.FailedOps += g.FailedOps
			s.NotRetried += g.NotRetried
		}
		slices.Sort(ts)
		s.Median, s.P99, s.Worst = quantile(ts, 0.5), quantile(ts, 0.99), ts[len(ts)-1]
		all = append(all, s)
	}
	slices.SortFunc(all, func(a, b Spread) int { return cmp.Compare(a.Fault, b.Fault) })
	return all
}

// writes are the times of successful writes, sorted, with the first invocation of any write before and the last return of any after them:
// while nobody writes there is no gap.
func writes(h *history.History) (ok []time.Duration, from, to time.Duration) {
	from = forever
	begins, ends := loadTime(h)
	for _, o := range h.Ops {
		if !o.IsWrite() || o.Invoke < begins || o.Invoke > ends {
			continue
		}
		from, to = min(from, o.Invoke), max(to, o.Return)
		if o.Outcome == history.OK {
			ok = append(ok, o.Return)
		}
	}
	if from == forever {
		return nil, 0, 0
	}
	ok = append(ok, from, to)
	slices.Sort(ok)
	return ok, from, to
}

// loadTime is when the clients worked; always, in a history that does not say.
func loadTime(h *history.History) (begins, ends time.Duration) {
	ends = forever
	for _, n := range h.Notes {
		switch n.Kind {
		case history.LoadBegins:
			begins = n.At
		case history.LoadEnds:
			ends = n.At
		}
	}
	return begins, ends
}

// lastFailures are the operations that were not OK and that nobody tried again.
func lastFailures(h *history.History) []*history.Op {
	type key struct {
		workload string
		process  int
		kind     history.Kind
		box, id  string
		uid      uint32
		what     string
	}
	last := map[key]*history.Op{}
	var fs []*history.Op
	for i := range h.Ops {
		o := &h.Ops[i]
		k := key{o.Workload, o.Process, o.Kind, o.Box, o.ID, o.UID, o.Flag + " " + o.Value + " " + o.Dest}
		if o.Kind == history.Deliver || o.Kind == history.Accept {
			k.what = o.Dest // its Value is what it was told
		}
		switch {
		case o.Outcome == history.OK || o.Error == history.Undone:
			if o.Attempt > 1 {
				delete(last, k)
			}
		case o.Kind != history.Login && o.Kind != history.Sink && o.Kind != history.Delete:
			if old := last[k]; old != nil && o.Attempt <= 1 { // the same thing again, but no retry
				fs = append(fs, old)
			}
			last[k] = o
		}
	}
	for _, o := range last {
		fs = append(fs, o)
	}
	return fs
}

// availability judges the pauses and the nodes' readiness. Kinds of violations: "writes refused", "unready".
func availability(h *history.History) Result {
	f, faults := &findings{}, periods(h)
	if h.Run.Probed {
		ok, _, _ := writes(h)
		for _, p := range pauses(faults, ok) {
			judgePause(f, faults, p)
		}
	}
	gaps := Availability(h)
	whole := gaps[len(gaps)-1]
	r := f.result("availability", int(whole.Fault.End-whole.Fault.Start), "", map[string]int{"unready near faults": judgeReadiness(f, faults, h.Notes),
		"faults": len(h.Faults), "failed after retry": whole.FailedOps, "failed without retry": whole.NotRetried})
	r.Figures = map[string]time.Duration{"longest gap": whole.Longest}
	for _, s := range Quantiles(gaps) {
		r.Figures["median gap, "+s.Fault], r.Figures["worst gap, "+s.Fault] = s.Median, s.Worst
	}
	return r
}

// judgePause judges the parts of a pause that lie outside of outages.
func judgePause(f *findings, faults []history.Fault, p pause) {
	cause := "no fault"
	if p.cause >= 0 {
		cause = faults[p.cause].Name
	}
	from, limit := p.from, pauseLimit
	judge := func(to time.Duration) {
		if to-from > limit {
			f.add("writes refused", from, "a healthy, connected quorum acknowledged no write for %s (limit %v), after %s", at(to-from), limit, cause)
		}
	}
	for _, outage := range faults {
		if outage.Outage && outage.Start < p.to && p.from < outage.End {
			judge(outage.Start)
			from, limit = outage.End, restartLimit
		}
	}
	judge(p.to)
}

// judgeReadiness counts how often a fault explains that a node stopped serving. It must have hit that
// node, the leader or the quorum. An overload or a failing name server explains nothing.
func judgeReadiness(f *findings, faults []history.Fault, notes []history.Note) (explained int) {
	for _, n := range notes {
		switch {
		case n.Kind != history.Unready:
		case slices.ContainsFunc(faults, func(p history.Fault) bool {
			affected := slices.Contains(p.Nodes, n.Node) || p.HitLeader || p.Outage && len(p.Nodes) > 0
			return affected && p.Start <= n.At && n.At <= max(p.End, p.Healed)+probeLag
		}):
			explained++
		default:
			f.add("unready", n.At, "%s stopped serving with no fault near: %s", n.Node, n.Text)
		}
	}
	return explained
}
