package cluster

import (
	"maps"
	"slices"
	"time"
)

// offsiteTrailing is how many times Config.TrailingEntries the log keeps for an off-site member.
const offsiteTrailing = 4

// offsiteLoadSilent is how long the log is kept for an off-site member that fell silent while it
// was loading a snapshot.
const offsiteLoadSilent = 48 * time.Hour

// offsiteNeed is what an off-site member last said about itself. Every voter keeps its log for that
// member, because any of them may become the leader.
type offsiteNeed struct {
	offsiteGreeting
	heard time.Time
}

func (r *retention) offsiteNeeds(id ServerID, g offsiteGreeting) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.offsite == nil {
		r.offsite = map[ServerID]offsiteNeed{}
	}
	r.offsite[id] = offsiteNeed{g, time.Now()}
}

// keepOnlyFor forgets the off-site members that are not among ids.
func (r *retention) keepOnlyFor(ids []ServerID) {
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.offsite, func(id ServerID, _ offsiteNeed) bool { return !slices.Contains(ids, id) })
}

// removableOffsite lowers last, up to which a log that ends at end is to be truncated, to what no
// off-site member needs (R2). Entries before oldest are not kept, nor more than trailing entries,
// except for a member that is loading a snapshot: it would need the next one at once. What such a
// member reports may be truncated already. The rest is kept even so, or on a busy cluster each of its
// snapshots would be too old when it arrives.
func (r *retention) removableOffsite(last, oldest, end, trailing uint64) uint64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.freeing.Load() > 0 {
		return last
	}
	for _, need := range r.offsite {
		switch {
		case need.Loading && time.Since(need.heard) < offsiteLoadSilent:
			last = min(last, max(need.Needs, oldest)-1)
		case need.Needs >= oldest && need.Needs+trailing >= end:
			last = min(last, need.Needs-1)
		}
	}
	return last
}
