package replica

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// tally is how far the copies of one body are.
type tally struct {
	sets     [][]store.ServerID
	open     []store.ServerID // their copies are running
	standby  []store.ServerID // witnesses whose copies have not begun
	acks     []*storepb.Ack
	failures []error
}

func (t *tally) acked(id store.ServerID) bool {
	return slices.ContainsFunc(t.acks, func(a *storepb.Ack) bool { return a.Server == string(id) })
}

// short returns the first set of voters that has no majority, even if all of hoped acknowledge, and
// how many of it have acknowledged. It returns nil if there is no such set.
func (t *tally) short(hoped ...store.ServerID) (voters []store.ServerID, have int) {
	for _, voters := range t.sets {
		have, possible := 0, 0
		for _, id := range voters {
			if t.acked(id) {
				have++
			} else if slices.Contains(hoped, id) {
				possible++
			}
		}
		if have+possible <= len(voters)/2 {
			return voters, have
		}
	}
	return nil, 0
}

// enough reports whether each set of voters has a majority if all of hoped acknowledge.
func (t *tally) enough(hoped ...store.ServerID) bool {
	voters, _ := t.short(hoped...)
	return voters == nil
}

// tooFew is the error of a body that is not on a majority. Nothing refers to it, so nothing happened.
func (t *tally) tooFew(more error) error {
	voters, have := t.short()
	if voters == nil {
		voters = t.sets[0]
		have = min(len(t.acks), len(voters))
	}
	class, cause := store.ErrUnavailable, errors.Join(append(t.failures, more)...)
	if errors.Is(cause, store.ErrNoSpace) {
		class = store.ErrNoSpace
	}
	return fmt.Errorf("on %d of %d voters: %w: %v", have, len(voters), class, cause)
}

// gather starts the copies and collects acknowledgements until a majority of each set of voters
// has given one, and a little longer.
func (c *copying) gather(ctx context.Context, lost <-chan struct{}) ([]*storepb.Ack, error) {
	t := &tally{sets: c.plan.sets, open: slices.Clone(c.plan.stores), standby: c.plan.witnesses}
	c.start(c.plan.stores)
	var overdue, straggler <-chan time.Time
	for {
		c.callWitnessesIfNeeded(t)
		if overdue == nil && len(t.standby) > 0 && len(t.acks) > 0 {
			overdue = time.After(time.Until(c.began.Add(c.slowAfter())))
		}
		switch {
		case !t.enough(slices.Concat(t.open, t.standby)...):
			return nil, t.tooFew(nil)
		case t.enough() && len(t.open) == 0:
			return t.acks, nil
		case t.enough() && straggler == nil:
			straggler = time.After(c.r.cfg.Intervals.Straggler)
		}
		select {
		case res := <-c.results:
			c.note(t, res)
		case <-overdue:
			for _, id := range t.open {
				c.r.slow.Store(id, true)
			}
			c.callWitnesses(t)
		case <-straggler:
			return t.acks, nil
		case <-lost:
			return nil, t.tooFew(errors.New("the quorum was lost"))
		case <-ctx.Done():
			return nil, t.tooFew(ctx.Err())
		}
	}
}

func (c *copying) note(t *tally, res copyResult) {
	t.open = slices.DeleteFunc(t.open, func(id store.ServerID) bool { return id == res.server })
	switch {
	case res.err == nil:
		t.acks = append(t.acks, &storepb.Ack{Server: string(res.server), DataIncarnation: res.incarnation[:]})
	case slices.Contains(c.plan.witnesses, res.server):
		// Not wrapped: the cause is the missing store node, even if the witness is full (W4).
		t.failures = append(t.failures, fmt.Errorf("witness %s: %v", res.server, res.err))
	default:
		t.failures = append(t.failures, fmt.Errorf("%s: %w", res.server, res.err))
	}
}

// callWitnessesIfNeeded does not wait for a store node that has failed, or that was slow last time.
func (c *copying) callWitnessesIfNeeded(t *tally) {
	if len(t.standby) == 0 {
		return
	}
	prompt := slices.DeleteFunc(slices.Clone(t.open), func(id store.ServerID) bool {
		_, slow := c.r.slow.Load(id)
		return slow
	})
	if !t.enough(prompt...) {
		c.callWitnesses(t)
	}
}

func (c *copying) callWitnesses(t *tally) {
	if t.enough() {
		return
	}
	c.start(t.standby)
	t.open, t.standby = append(t.open, t.standby...), nil
}
