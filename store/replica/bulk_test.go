package replica

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

func uidsUpTo(last store.UID) []byte { return store.PackUIDs(store.UIDSet{{First: 1, Last: last}}) }

func flagging(account uint64, messages store.UID) *storepb.Command {
	return &storepb.Command{Op: &storepb.Command_StoreFlags{StoreFlags: &storepb.StoreFlags{Account: account, Uids: uidsUpTo(messages)}}}
}

func TestBulkCommandsOfOneAccountAreSpacedOut(t *testing.T) {
	const ms = time.Millisecond
	large := flagging(1, 500)
	copying := &storepb.Command{Op: &storepb.Command_CopyMessages{CopyMessages: &storepb.CopyMessages{Account: 1, Uids: uidsUpTo(500)}}}
	expunging := &storepb.Command{Op: &storepb.Command_Expunge{Expunge: &storepb.Expunge{Account: 1, Uids: uidsUpTo(500)}}}
	mixed := &storepb.Command{Op: &storepb.Command_ChangeMessages{ChangeMessages: &storepb.ChangeMessages{Account: 1,
		Flags: []*storepb.StoreFlags{{Uids: uidsUpTo(40)}}, Expunged: []*storepb.Messages{{Uids: uidsUpTo(40)}}}}}
	for _, c := range []struct {
		name     string
		sessions [][]*storepb.Command
		takes    time.Duration
		starts   []time.Duration
	}{
		{"slow commands", [][]*storepb.Command{{large}, {copying}, {expunging}, {mixed}}, 150 * ms, []time.Duration{0, 450 * ms, 900 * ms, 1350 * ms}},
		{"very slow commands", [][]*storepb.Command{{large}, {large}}, 3000 * ms, []time.Duration{0, 4000 * ms}},
		{"half of the time is up", [][]*storepb.Command{{large}, {large}, {large}}, 3000 * ms, []time.Duration{0, 4000 * ms, 5000 * ms}},
		{"fast commands", [][]*storepb.Command{{large}, {large}}, 20 * ms, []time.Duration{0, 20 * ms}},
		{"one session", [][]*storepb.Command{{large, large}}, 150 * ms, []time.Duration{0, 150 * ms}},
		{"another account", [][]*storepb.Command{{large}, {flagging(2, 500)}}, 150 * ms, []time.Duration{0, 0}},
		{"a small command", [][]*storepb.Command{{large}, {flagging(1, 10)}}, 150 * ms, []time.Duration{0, 0}},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var l bulkLimiter
				var mu sync.Mutex
				var wg sync.WaitGroup
				var starts []time.Duration
				began := time.Now()
				for _, commands := range c.sessions {
					wg.Go(func() {
						for _, command := range commands {
							ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
							done := l.admit(ctx, command)
							cancel()
							mu.Lock()
							starts = append(starts, time.Since(began))
							mu.Unlock()
							time.Sleep(c.takes) // the command is applied, on the fake clock
							done()
						}
					})
				}
				wg.Wait()
				if !slices.Equal(starts, c.starts) || len(l.queues) != 0 {
					t.Errorf("started at %v, want %v; %d queues are left", starts, c.starts, len(l.queues))
				}
			})
		})
	}
}

func TestBulkCommandIsNotProposedAfterAFailureInTheQueue(t *testing.T) {
	for name, end := range map[string]func(r *Replica, cancel func()){
		"the caller gave up":  func(_ *Replica, cancel func()) { cancel() },
		"the quorum was lost": func(r *Replica, _ func()) { r.health.Store(&healthReport{quorum: store.ErrUnavailable}) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := &Replica{} // it has no log, so proposing would panic
				r.health.Store(&healthReport{lost: make(chan struct{})})
				done := r.bulk.admit(t.Context(), flagging(1, 500))
				ctx, cancel := context.WithTimeout(t.Context(), 4*time.Second)
				defer cancel()
				time.AfterFunc(time.Second, func() { end(r, cancel) })
				_, err := r.proposeNow(ctx, func(c *storepb.Command) { c.Op = flagging(1, 500).Op })
				if !neverAppended(err) {
					t.Errorf("got %v", err)
				}
				if done(); len(r.bulk.queues) != 0 {
					t.Errorf("%d queues are left", len(r.bulk.queues))
				}
			})
		})
	}
}
