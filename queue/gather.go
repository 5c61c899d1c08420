package queue

import (
	"context"
	"math"
	"slices"
	"time"

	"github.com/quorumail/quorumail/queue/dsn"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// A message to thirty recipients fails thirty times, at moments of their own. Its sender is told once: while others of its recipients are about to be
// decided, the notice waits. When it is due stands in the store, so that it is neither lost nor doubled when this process dies meanwhile.

// news is a kind of what a sender can be told.
type news struct {
	notice     store.Notice
	postmaster bool
}

func newsOf(e *storepb.QueueEntry) news { return news{store.Notice(e.Notice), e.Postmaster} }

// kindsOf are the kinds of news that items wait for, each once.
func kindsOf(items []*activeEntry) (kinds []news) {
	for _, it := range items {
		if k := newsOf(it.entry); !slices.Contains(kinds, k) {
			kinds = append(kinds, k)
		}
	}
	return kinds
}

// gathered is what there is to tell of a message.
type gathered struct {
	entries []*storepb.QueueEntry
	again   time.Time // when to look again, for there will be more; zero: it is to be told now
}

// patience is how long the first news waits for more of the same message: as long as a round of attempts mostly takes. Recipients who are given up
// after days had their last attempts within an hour, which is no long time then.
func patience(age time.Duration) time.Duration { return max(time.Minute, age/100) }

// gather finds all that a sender can be told of one kind.
func (m *Manager) gather(msg *Message, k news, now time.Time) (gathered, error) {
	v := m.cfg.Store.View()
	defer v.Close()
	cr, err := v.Cluster()
	if err != nil {
		return gathered{}, err
	}
	var g gathered
	all := cr.Version >= store.FormatQueueSharing             // who others own is told of, too
	first, next := int64(math.MaxInt64), int64(math.MaxInt64) // when there was news, and when there will be more
	err = v.QueueEntries(msg.Id, 0, func(e *storepb.QueueEntry) bool {
		switch {
		case e.Message != msg.Id:
			return false
		case e.Held || !all && e.Owner != string(m.cfg.Self):
		case newsOf(e) == k:
			g.entries = append(g.entries, e)
			first = min(first, decidedAt(e))
		case all && k.notice == store.NoticeDelayed && waitsOn(msg.EnvelopeFrom, e):
			g.entries = append(g.entries, e)
		case !state.WaitsForNotice(e):
			next = min(next, soonest(e))
		}
		return len(g.entries) < dsn.MaxRecipients
	})
	switch {
	case err != nil || first == math.MaxInt64 && len(g.entries) < dsn.MaxRecipients: // a job before this one told of all
		return gathered{}, err // but where a warning is full before it comes to who is late, it goes out: his turn is after it
	case k.notice == store.NoticeDelayed || len(g.entries) == dsn.MaxRecipients:
		return g, nil // a warning does not wait: the next attempt would end it
	}
	if until := first + patience(m.now().age(g.entries[0])).Milliseconds(); next <= until {
		g.again = lookAt(first, until, now)
	}
	return g, nil
}

// waitsOn tells whether the sender of a recipient who was tried in vain would be warned later, too: he is warned of all at once.
func waitsOn(from string, e *storepb.QueueEntry) bool {
	return !state.WaitsForNotice(e) && !e.Warned && e.Reason != "" && wants(from, e, store.NotifyDelay)
}

// decidedAt is when it was known what there is to tell of an entry.
func decidedAt(e *storepb.QueueEntry) int64 { return max(e.LastUnixMs, e.SinceUnixMs) }

// soonest is when there may be news of a recipient who waits; 0: at any moment.
func soonest(e *storepb.QueueEntry) int64 {
	if e.Attempting || e.LastUnixMs == 0 {
		return 0
	}
	return e.DueUnixMs
}

// lookAt is the next moment at which what waits since first is looked at: 2, 4, 8 seconds behind it and so on, at last at until, and the same for all
// who wait. Zero: it was waited long enough, or a clock is wrong.
func lookAt(first, until int64, now time.Time) time.Time {
	at := now.UnixMilli()
	if at >= until || first-at > time.Minute.Milliseconds() {
		return time.Time{}
	}
	step := int64(2000)
	for first+step <= at {
		step *= 2
	}
	return time.UnixMilli(min(first+step, until))
}

// turns let one job at a time tell of a message: two would tell the same twice.
type turns []chan struct{}

func newTurns() turns {
	t := make(turns, 64) // jobs of two messages rarely wait for each other
	for i := range t {
		t[i] = make(chan struct{}, 1)
	}
	return t
}

// awaitTurn waits for a message's turn, and returns the end of it.
func (t turns) awaitTurn(ctx context.Context, message uint64) (end func(), err error) {
	turn := t[message%uint64(len(t))]
	select {
	case turn <- struct{}{}:
		return func() { <-turn }, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}
