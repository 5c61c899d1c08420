package queue

import (
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// entryID names an entry.
type entryID struct {
	message uint64
	number  uint32
}

func idOf(e *storepb.QueueEntry) entryID { return entryID{e.Message, e.Number} }

// activeEntry is an entry that waits for its turn, or is worked on by a job, which may read it; inJob and changed are the loop's alone.
type activeEntry struct {
	entry      *storepb.QueueEntry // not to be changed
	sender     string              // the message's envelope sender
	senderHash uint64              // state.SenderHash of it
	dest       string              // a destination of the Sender, or what else the work is done by
	inJob      bool                // a job works on it
	changed    bool                // in the store, while a job worked on it
}

// Destinations within: those of the Sender begin with no space.
const (
	destIn      = " in"
	destLocal   = " local"
	destNotice  = " notice"
	destList    = " list"
	destBlocked = " blocked"
)

// isRemote tells whether a destination is one of the Sender's.
func isRemote(dest string) bool { return !strings.HasPrefix(dest, " ") }

// destOf is what an entry waits for next. A warning that it is late does not keep it from its next attempt.
func destOf(e *storepb.QueueEntry, now time.Time, elsewhere func(domain string) string) string {
	switch {
	case state.WaitsForNotice(e) || e.Notice != 0 && now.Before(time.UnixMilli(e.DueUnixMs)):
		return destNotice
	case store.Queue(e.Queue) == store.QueueIn:
		return destIn
	case IsBlocked(e):
		return destBlocked
	case store.Queue(e.Queue) == store.QueueLocal:
		return destLocal
	case waitsForList(e):
		return destList
	}
	return elsewhere(smtp.DomainOf(e.Address))
}

// perJob is how many recipients one transaction has at most (RFC 5321 §4.5.3.1.8: 100 are taken everywhere).
const perJob = 100

// activeQueue is what of the due entries is in memory, as in Postfix and others. It has a queue for each sender, and they take turns: one who sends much
// delays the others no more than one who sends little. Within a sender's, destinations take turns: one that is slow delays no other. It is bounded; what has
// no room waits in the store.
type activeQueue struct {
	max     int  // entries
	perDest int  // jobs at once
	noRoom  bool // for new messages: only what needs none begins

	entries     map[entryID]*activeEntry
	senderOrder []uint64 // in the order of their turns
	bySender    map[uint64]*senderQueue
	jobsOf      map[uint64]int // jobs under way, by sender
	dests       destinations
	hosts       *hostTable
}

// senderQueue is what waits of one sender.
type senderQueue struct {
	count     int
	destOrder []string // destinations, in the order of their turns
	byDest    map[string][]*activeEntry
}

// job is entries that are worked on together.
type job struct {
	entries []*activeEntry
	dest    string
	sender  uint64
	attempt bool // at the destination; else its entries are only deferred or given away

	probe *hostProbe // to its servers; nil unless it is an attempt
}

func newActiveQueue(max, perDest int) *activeQueue {
	return &activeQueue{max: max, perDest: perDest, entries: map[entryID]*activeEntry{}, bySender: map[uint64]*senderQueue{}, jobsOf: map[uint64]int{}, dests: destinations{}, hosts: newHostTable()}
}

// contains tells whether an entry is in it, waiting or worked on.
func (q *activeQueue) contains(id entryID) bool { return q.entries[id] != nil }

// countOf is how many entries of a sender wait for their turn.
func (q *activeQueue) countOf(sender uint64) int {
	if x := q.bySender[sender]; x != nil {
		return x.count
	}
	return 0
}

// hasRoom tells whether a sender may have one more: his queue may be as long as what is free. So one alone has half of the room, two have a third
// each, and there is always some for one more.
func (q *activeQueue) hasRoom(sender uint64) bool { return q.countOf(sender) < q.max-len(q.entries) }

// wantsMore tells whether a sender's queue has become so short that it is worth reading more of his entries.
func (q *activeQueue) wantsMore(sender uint64) bool {
	return 2*q.countOf(sender) <= q.max-len(q.entries) && q.hasRoom(sender)
}

// add puts an entry at the end of its sender's queue, and replaces what was known of it. One that a job works on is read again when the job ends.
// false: it has no room.
func (q *activeQueue) add(e *storepb.QueueEntry, sender, dest string) bool {
	if old := q.entries[idOf(e)]; old != nil {
		if old.inJob {
			old.changed = true
			return true
		}
		q.remove(old)
	}
	it := &activeEntry{entry: e, sender: sender, senderHash: state.SenderHash(sender), dest: dest}
	if !q.hasRoom(it.senderHash) {
		return false
	}
	q.entries[idOf(e)] = it
	q.push(it)
	return true
}

// removeIdle takes out an entry that is not due any more. One that a job works on is read again when the job ends.
func (q *activeQueue) removeIdle(id entryID) {
	it := q.entries[id]
	switch {
	case it == nil:
	case it.inJob:
		it.changed = true
	default:
		q.remove(it)
	}
}

// remove takes out one that waits.
func (q *activeQueue) remove(it *activeEntry) {
	delete(q.entries, idOf(it.entry))
	x := q.bySender[it.senderHash]
	var rest []*activeEntry
	for _, other := range x.byDest[it.dest] {
		if other != it {
			rest = append(rest, other)
		}
	}
	x.count--
	q.setWaiting(it.senderHash, x, it.dest, rest)
}

func (q *activeQueue) push(it *activeEntry) {
	x := q.bySender[it.senderHash]
	if x == nil {
		x = &senderQueue{byDest: map[string][]*activeEntry{}}
		q.bySender[it.senderHash] = x
		q.senderOrder = append(q.senderOrder, it.senderHash)
	}
	if len(x.byDest[it.dest]) == 0 {
		x.destOrder = append(x.destOrder, it.dest)
	}
	x.byDest[it.dest] = append(x.byDest[it.dest], it)
	x.count++
}

// nextJob takes the next job: entries of one destination that can be worked on together. free is how many jobs may begin. Nil: there is none now.
func (q *activeQueue) nextJob(now time.Time, free int) *job {
	for range len(q.senderOrder) {
		sender := q.senderOrder[0]
		q.senderOrder = append(q.senderOrder[1:], sender)
		if q.jobsOf[sender] >= 3*free { // one alone takes three quarters of all jobs: slow servers of a bulk run leave some to others
			continue
		}
		x := q.bySender[sender]
		for range len(x.destOrder) {
			name := x.destOrder[0]
			x.destOrder = append(x.destOrder[1:], name)
			if q.mayStart(name, now) {
				j := q.takeJob(sender, x, name)
				j.probe = q.hosts.startProbe(name, now)
				return j
			}
		}
	}
	return nil
}

// mayStart tells whether a job for a destination may begin.
func (q *activeQueue) mayStart(name string, now time.Time) bool {
	if q.noRoom && (name == destIn || name == destNotice || name == destList) {
		return false
	}
	return q.dests.mayStart(name, q.perDest, now) && q.hosts.hasUsable(name, now)
}

// takeJob takes the first entry for a destination, and what can be worked on with it.
func (q *activeQueue) takeJob(sender uint64, x *senderQueue, name string) *job {
	first := x.byDest[name][0]
	j := &job{dest: name, sender: sender, attempt: true}
	var rest []*activeEntry
	for _, it := range x.byDest[name] {
		if len(j.entries) < perJob && together(first, it) {
			it.inJob = true
			j.entries = append(j.entries, it)
			continue
		}
		rest = append(rest, it)
	}
	x.count -= len(j.entries)
	q.setWaiting(sender, x, name, rest)
	q.dests.get(name).jobs++
	q.jobsOf[sender]++
	return j
}

// together: recipients of one message go in one transaction; mailboxes are placed in batches whatever the message.
// A list member's copy differs from all others, so it has a job of its own, and other mail gets its turn in between.
func together(a, b *activeEntry) bool {
	if a.entry.ListStage != 0 || b.entry.ListStage != 0 {
		return a == b
	}
	return a.dest == destLocal || a.entry.Message == b.entry.Message
}

func (q *activeQueue) setWaiting(sender uint64, x *senderQueue, name string, rest []*activeEntry) {
	if len(rest) > 0 {
		x.byDest[name] = rest
		return
	}
	delete(x.byDest, name)
	x.destOrder = without(x.destOrder, name)
	if len(x.destOrder) == 0 {
		delete(q.bySender, sender)
		q.senderOrder = without(q.senderOrder, sender)
	}
}

func without[T comparable](list []T, s T) []T {
	out := list[:0]
	for _, x := range list {
		if x != s {
			out = append(out, x)
		}
	}
	return out
}

// finishJob forgets a job's entries. Whoever calls reads what became of them.
func (q *activeQueue) finishJob(j *job) {
	for _, it := range j.entries {
		delete(q.entries, idOf(it.entry))
	}
	if !j.attempt {
		return
	}
	if q.jobsOf[j.sender]--; q.jobsOf[j.sender] == 0 {
		delete(q.jobsOf, j.sender)
	}
	q.dests.finishJob(j.dest)
	j.probe.finish()
}

// backOffOf tells until when, and why, a destination is left alone: because of itself, or of its servers; nil: it is not.
func (q *activeQueue) backOffOf(name string, now time.Time) *backOff {
	if until, reason, rests := q.dests.backOffOf(name, now); rests {
		return &backOff{until, reason}
	}
	return q.hosts.backOffOf(name, now)
}

// endBackOff lets one attempt at a destination begin before its time.
func (q *activeQueue) endBackOff(name string, now time.Time) {
	q.dests.endBackOff(name, now)
	q.hosts.endBackOff(name, now)
}

// waitingDestinations are those for which entries wait.
func (q *activeQueue) waitingDestinations() map[string]bool {
	names := map[string]bool{}
	for _, x := range q.bySender {
		for _, name := range x.destOrder {
			names[name] = true
		}
	}
	return names
}

// takeSurplus takes entries for which nothing but a free job is missing, those whose turn comes last; none: nil. What came from another node stays.
func (q *activeQueue) takeSurplus(now time.Time, most int) *job {
	j := &job{}
	for _, sender := range slices.Backward(slices.Clone(q.senderOrder)) {
		x := q.bySender[sender]
		for _, name := range slices.Backward(slices.Clone(x.destOrder)) {
			if len(j.entries) >= most || !q.mayStart(name, now) {
				continue
			}
			var rest []*activeEntry
			for _, it := range x.byDest[name] {
				if it.entry.Epoch > 1 || len(j.entries) >= most {
					rest = append(rest, it)
					continue
				}
				it.inJob = true
				j.entries = append(j.entries, it)
				x.count--
			}
			q.setWaiting(sender, x, name, rest)
		}
	}
	if len(j.entries) == 0 {
		return nil
	}
	return j
}

// countReady is how many entries wait for nothing but a free job.
func (q *activeQueue) countReady(now time.Time) (n int) {
	for _, x := range q.bySender {
		for name, list := range x.byDest {
			if q.mayStart(name, now) {
				n += len(list)
			}
		}
	}
	return n
}

// takeWaiting takes the entries that wait for some destinations, of all senders, to defer them; none: nil.
func (q *activeQueue) takeWaiting(names ...string) *job {
	j, wanted := &job{dest: names[0]}, map[string]bool{}
	for _, name := range names {
		wanted[name] = true
	}
	for sender, x := range q.bySender {
		for _, name := range slices.Clone(x.destOrder) {
			if wanted[name] {
				j.entries = append(j.entries, x.byDest[name]...)
				x.count -= len(x.byDest[name])
				q.setWaiting(sender, x, name, nil)
			}
		}
	}
	for _, it := range j.entries {
		it.inJob = true
	}
	if len(j.entries) == 0 {
		return nil
	}
	return j
}
