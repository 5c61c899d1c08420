package cluster

import (
	"context"
	"encoding/binary"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/hashicorp/raft"

	"github.com/quorumail/quorumail/internal/task"
)

// A member that comes back has to apply what it missed besides what comes, on a machine that may have nothing to spare. While clients send as much
// as the others can take, it could stay behind for as long as they do, and one more failure would stop all mail. So the leader lets in fewer
// commands for a while. Two things are bounded: how long a member stays behind, and what the others pay for it.
//
//   - Only a member that answers and comes forward is waited for: not one that is dead, hangs, or takes in a checkpoint.
//   - Only a member that lacks entries committed farBehind ago is waited for. Its speed alone cannot
//     tell: after an idle period every member has been slow, because it had nothing to apply.
//   - Clients keep slowedShare of their rate, and more where the member comes close within caughtUpWithin all the same.
//   - One that does not get closer in a trial even so gets a second one, with leastShare. Who does not then either, behind a very slow line, is given up, and any
//     after longestWait.
//   - Who was given up, or needed the second trial, is not waited for again for restFactor times as long. So it costs the cluster a few percent at most.
//     That is for one that cannot keep up: one that was close, and is behind because it was away, begins anew.
const (
	lookAtMembers  = 500 * time.Millisecond
	slowedShare    = 0.6
	leastShare     = 0.35
	slowedLeast    = 10  // entries per second: nobody who sends little is slowed down
	negligibleLoad = 0.1 // of a member's speed
	caughtUpWithin = 20 * time.Second
	trial          = 15 * time.Second
	// speedLooks is how many looks a member's speed is taken from. Its disk may have it stand still for seconds, again and again: over a shorter time it
	// would seem to be hopeless, or to need nobody's help.
	speedLooks  = 30
	longestWait = 2 * time.Minute
	restFactor  = 10
	// A member is behind when it needs farBehind for what it lacks, and has caught up when it needs closeBy.
	farBehind = 2 * time.Second
	closeBy   = 500 * time.Millisecond
	// usualLooks is how many looks without waiting show what is usual. Who has just begun to lead waits for nobody before firstLooks.
	usualLooks = 20
	firstLooks = int(farBehind / lookAtMembers)
)

// admission decides how many commands per second the leader lets in.
type admission struct {
	limiter *rate.Limiter // what the last look said; infinite nearly always

	mu      sync.Mutex
	lifted  chan struct{}          // closed when the limit ends; nil without a limit; guarded by mu, as the following
	commits []indexAt              // the commit index at the last looks, back to farBehind ago
	usual   float64                // committed entries per second while nobody is waited for
	looks   int                    // that usual comes from, up to usualLooks
	members map[ServerID]*follower // that were seen since this node leads
}

// follower is how a member comes forward.
type follower struct {
	applied uint64
	looks   []indexAt     // the last ones, up to speedLooks
	speed   float64       // entries per second, over these
	waited  time.Duration // for it, since it last was close, or was given up
	trial   time.Duration // what waited is when this trial ends
	lacked  float64       // entries, when this trial began
	share   float64       // of their rate that clients keep in this trial
	rest    time.Time     // until then it is not waited for
	keptUp  bool          // it was not far behind at the last look
}

// indexAt is how far a member, or the commit index, was.
type indexAt struct {
	at      time.Time
	applied uint64
}

// rateSince returns the entries per second since an earlier moment, or 0 if no time has passed.
func (p indexAt) rateSince(earlier indexAt) float64 {
	elapsed := p.at.Sub(earlier.at)
	if elapsed <= 0 {
		return 0
	}
	return float64(p.applied-min(earlier.applied, p.applied)) / elapsed.Seconds()
}

func newAdmission() *admission {
	return &admission{limiter: rate.NewLimiter(rate.Inf, 1), members: map[ServerID]*follower{}}
}

// awaitTurn waits until a command may be proposed: until its turn, or until the limit ends.
func (a *admission) awaitTurn(ctx context.Context) error {
	a.mu.Lock()
	lifted := a.lifted
	a.mu.Unlock()
	if lifted == nil {
		return ctx.Err()
	}
	turn := a.limiter.Reserve()
	t := time.NewTimer(turn.Delay())
	defer t.Stop()
	select {
	case <-t.C:
	case <-lifted:
	case <-ctx.Done():
		turn.Cancel()
	}
	return ctx.Err()
}

// setLimit needs a.mu.
func (a *admission) setLimit(limit rate.Limit) {
	a.limiter.SetBurst(max(1, int(min(limit, 1e6)/10)))
	a.limiter.SetLimit(limit)
	switch {
	case limit != rate.Inf && a.lifted == nil:
		a.lifted = make(chan struct{})
	case limit == rate.Inf && a.lifted != nil:
		close(a.lifted)
		a.lifted = nil
	}
}

// letAllIn takes away the limit, and forgets how far the members were.
func (a *admission) letAllIn() {
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(a.commits) > 0 {
		a.commits, a.looks, a.members = nil, 0, map[ServerID]*follower{}
		a.setLimit(rate.Inf)
	}
}

// adjust sets how many commands come in, by how far each member has got. A member that did not answer is not in applied.
func (a *admission) adjust(now time.Time, commit uint64, applied map[ServerID]uint64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	current := indexAt{now, commit}
	a.commits = append(a.commits[max(len(a.commits)-firstLooks, 0):], current)
	oldest, previous := a.commits[0], a.commits[max(len(a.commits)-2, 0)]
	pace := current.rateSince(previous)
	usual := a.usual
	if a.lifted == nil {
		usual = max(usual, pace, current.rateSince(oldest)) // the average is slow to follow a burst
	}
	limit := rate.Inf
	for id, at := range applied {
		m := a.members[id]
		if m == nil || m.keptUp && m.wasAway(now) {
			m = &follower{}
			a.members[id] = m
		}
		m.look(now, at)
		recent := at >= oldest.applied
		m.keptUp = recent || m.unapplied(commit) <= max(caughtUpEntries, m.speed*farBehind.Seconds())
		if a.looks < firstLooks || recent && m.waited == 0 {
			continue
		}
		if m.awaited(now, now.Sub(previous.at), commit, pace) {
			limit = min(limit, rate.Limit(max(m.share*usual, m.bears(commit), slowedLeast)))
		}
	}
	if limit != rate.Inf {
		a.usual = usual
	} else if len(a.commits) > 1 {
		a.looks = min(a.looks+1, usualLooks)
		a.usual += (pace - a.usual) / float64(a.looks)
	}
	a.setLimit(limit)
}

// look notes how far the member is. One that is less far than before began anew.
func (m *follower) look(now time.Time, applied uint64) {
	if applied < m.applied {
		m.looks = nil
	}
	if len(m.looks) == speedLooks {
		m.looks = m.looks[1:]
	}
	m.looks, m.applied = append(m.looks, indexAt{now, applied}), applied
	m.speed = indexAt{now, applied}.rateSince(m.looks[0])
}

// wasAway tells whether a member that has answered before has been silent for long enough to be behind.
func (m *follower) wasAway(now time.Time) bool {
	return now.Sub(m.looks[len(m.looks)-1].at) > farBehind
}

func (m *follower) unapplied(commit uint64) float64 { return float64(commit - min(m.applied, commit)) }

// bears is how many entries per second may come so that the member comes close in time.
func (m *follower) bears(commit uint64) float64 {
	return m.speed - m.unapplied(commit)/max(caughtUpWithin-m.waited, time.Second).Seconds()
}

// awaited tells whether the others are to be slowed down for a member. They were at pace since the last look.
func (m *follower) awaited(now time.Time, elapsed time.Duration, commit uint64, pace float64) bool {
	lacks := m.unapplied(commit)
	switch {
	case lacks < caughtUpEntries, m.speed == 0, now.Before(m.rest):
		return false // it is close, or does not come forward, or was given up
	case lacks <= m.speed*closeBy.Seconds():
		if m.share == leastShare {
			m.leave(now)
		}
		m.waited = 0
		return false
	case m.waited == 0 && lacks <= m.speed*farBehind.Seconds():
		return false
	case m.waited == 0 && pace < m.bears(commit):
		return false // it comes close in time by itself
	case m.waited == 0 && pace < m.speed*negligibleLoad:
		return false // a limit would hardly help it, and the next burst would wait behind that limit
	case m.waited == 0:
		m.trial, m.lacked, m.share = trial, lacks, slowedShare
	}
	m.waited += elapsed
	if m.waited > m.trial {
		if nearer := lacks < 0.9*m.lacked; !nearer && m.share == leastShare {
			m.leave(now)
			return false
		} else if !nearer {
			m.share = leastShare
		}
		m.trial, m.lacked = m.waited+trial, lacks
	}
	if m.waited > longestWait {
		m.leave(now)
		return false
	}
	return true
}

// leave has nobody wait for the member for a while.
func (m *follower) leave(now time.Time) {
	m.rest, m.waited, m.share = now.Add(restFactor*m.waited), 0, 0
}

// keepTogether looks after the members while this node leads.
func (n *Node) keepTogether() {
	var asked uint64 // the commit index when the members were last asked
	var applied map[ServerID]uint64
	for task.Tick(n.ctx, lookAtMembers) {
		if n.raft.State() != raft.Leader {
			n.admission.letAllIn()
			continue
		}
		// Entries that are committed while a slow member answers must not count against the others.
		now, commit := time.Now(), n.raft.CommitIndex()
		if commit != asked || anyBehind(applied, commit) { // an idle cluster is not asked
			asked, applied = commit, n.askApplied()
		}
		n.admission.adjust(now, commit, applied)
	}
}

func anyBehind(applied map[ServerID]uint64, commit uint64) bool {
	for _, index := range applied {
		if index+caughtUpEntries <= commit {
			return true
		}
	}
	return false
}

// askApplied asks the members how far they are. Who does not answer soon is left out.
func (n *Node) askApplied() map[ServerID]uint64 {
	ctx, cancel := context.WithTimeout(n.ctx, time.Second)
	defer cancel()
	var mu sync.Mutex
	var wg sync.WaitGroup
	applied := map[ServerID]uint64{}
	for _, s := range n.latest().Servers {
		if s.ID == n.cfg.ID || n.isOffsite(s.ID) { // clients never wait for an off-site member
			continue
		}
		wg.Go(func() {
			var underWay uint64
			if n.isWitness(s) { // it may be far away: mail waits for it to apply entries, but not for its link
				underWay = n.announcements.unacknowledged(raft.ServerID(s.ID), n.raft.CommitIndex())
			}
			raw, err := n.Call(ctx, s.ID, "applied", nil)
			if err != nil || len(raw) != 8 {
				return
			}
			mu.Lock()
			defer mu.Unlock()
			applied[s.ID] = binary.BigEndian.Uint64(raw) + underWay
		})
	}
	wg.Wait()
	return applied
}
