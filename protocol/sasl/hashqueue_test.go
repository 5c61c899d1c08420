package sasl

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"testing"
	"testing/synctest"
)

// queueRig is a hashQueue whose only turn is taken, so that all callers wait until drain.
type queueRig struct {
	hashQueue
	served, dropped []string
}

func newQueueRig(maxWaiting int) *queueRig {
	return &queueRig{hashQueue: hashQueue{maxRunning: 1, running: 1, maxWaiting: maxWaiting}}
}

func (r *queueRig) call(ctx context.Context, remote, user string) {
	go func() {
		switch err := r.enter(WithClient(ctx, netip.MustParseAddr(remote), user)); {
		case err == nil:
			r.served = append(r.served, user)
			r.leave()
		case errors.Is(err, ErrBusy):
			r.dropped = append(r.dropped, user)
		}
	}()
	synctest.Wait()
}

func (r *queueRig) drain(t *testing.T) {
	t.Helper()
	r.leave()
	synctest.Wait()
	if r.running != 0 || r.waiting.size != 0 || len(r.waiting.subgroups) != 0 {
		t.Errorf("%d running and %+v waiting at the end", r.running, r.waiting)
	}
}

func TestGuesserDoesNotStarveOtherLogins(t *testing.T) {
	for name, guess := range map[string]func(i int) (remote, user string){
		"many names from another address":  func(i int) (string, string) { return "198.51.100.9", fmt.Sprint("guess", i) },
		"one name from the same address":   func(int) (string, string) { return "192.0.2.1", "boss" },
		"many networks of one IPv6 prefix": func(i int) (string, string) { return fmt.Sprintf("2001:db8:1:%x::1", i), "boss" },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newQueueRig(50)
				for i := range 60 {
					remote, user := guess(i)
					r.call(t.Context(), remote, user)
				}
				r.call(t.Context(), "192.0.2.1", "an")
				r.drain(t)
				if turn := slices.Index(r.served, "an"); turn != 1 || len(r.served) != 50 || len(r.dropped) != 11 {
					t.Errorf("the user had turn %d of %d, and %d were dropped; want turn 1 of 50, and 11", turn, len(r.served), len(r.dropped))
				}
			})
		})
	}
}

func TestCancelledCallerLeavesTheQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newQueueRig(3)
		ctx, cancel := context.WithCancel(t.Context())
		r.call(t.Context(), "192.0.2.1", "an")
		r.call(ctx, "192.0.2.1", "an")
		r.call(ctx, "192.0.2.2", "gone")
		cancel()
		synctest.Wait()
		r.call(t.Context(), "192.0.2.1", "binh")
		r.call(t.Context(), "192.0.2.1", "chi")
		r.drain(t)
		if want := []string{"an", "binh", "chi"}; !slices.Equal(r.served, want) {
			t.Errorf("served %q, want %q", r.served, want)
		}
	})
}

// After a typing error, the connections that a client opens with the right password all get in.
func TestConcurrentLoginsWithOnePasswordAreOneGuess(t *testing.T) {
	th := newThrottle(t, newClock(), 0)
	typo, _ := th.Try(home, "an", "rihgt")
	typo.Failed()
	for i := range 30 {
		if _, wait := th.Try(home, "an", "right"); wait != 0 {
			t.Fatalf("connection %d has to wait %v", i, wait)
		}
	}
	for _, guess := range []string{"another", ""} {
		if _, wait := th.Try(home, "an", guess); wait == 0 {
			t.Errorf("the guess %q was admitted beside 30 attempts", guess)
		}
	}
}
