package logincache

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/store"
)

// site runs the caches of the store nodes a, b and c on a fake clock.
type site struct {
	t *testing.T

	mu             sync.Mutex
	nodes          map[cluster.ServerID]*Cache
	stops          map[cluster.ServerID]func()
	sessionsAt     cluster.ServerID
	cutOff         cluster.ServerID
	leaving        cluster.ServerID
	off, suspended bool
	sent           map[cluster.ServerID][]byte
}

var an = Credential{Account: 1, Stamp: "first"}

func locked[T any](s *site, f func() T) func() T {
	return func() T {
		s.mu.Lock()
		defer s.mu.Unlock()
		return f()
	}
}

func (s *site) change(f func()) { locked(s, func() bool { f(); return true })() }

// run calls test after an has logged in on a.
func run(t *testing.T, test func(*site)) {
	synctest.Test(t, func(t *testing.T) {
		s := &site{t: t, nodes: map[cluster.ServerID]*Cache{}, stops: map[cluster.ServerID]func(){}, sent: map[cluster.ServerID][]byte{}, sessionsAt: "a"}
		s.start("a", 0)
		s.start("b", time.Hour)
		s.start("c", -time.Hour)
		s.nodes["a"].Remember(an, "secret", "")
		s.after(time.Second, "abc")
		test(s)
	})
}

func (s *site) start(id cluster.ServerID, clockError time.Duration) {
	current := locked(s, func() bool { return !s.suspended })
	c := New(Config{Self: id, Now: func() time.Time { return time.Now().Add(clockError) }, OnSize: func(float64) {},
		Enabled: locked(s, func() bool { return !s.off }), Leaving: locked(s, func() bool { return s.leaving == id }),
		Barrier: func(context.Context) error { return nil }, Current: func(store.AccountID, string) bool { return current() },
		Peers: func() []cluster.ServerID {
			return slices.DeleteFunc([]cluster.ServerID{"a", "b", "c"}, func(other cluster.ServerID) bool { return other == id })
		},
		Call: func(ctx context.Context, to cluster.ServerID, _ string, req []byte) ([]byte, error) {
			s.mu.Lock()
			s.sent[to] = append(s.sent[to], req...)
			node, cut := s.nodes[to], s.cutOff == to || s.cutOff == id
			s.mu.Unlock()
			if node == nil || cut {
				return nil, errors.New("unreachable")
			}
			return node.Answer(ctx, id, req)
		}})
	ctx, stop := context.WithCancel(s.t.Context())
	s.change(func() { s.nodes[id], s.stops[id] = c, stop })
	go c.Run(ctx, locked(s, func() map[store.AccountID]bool { return map[store.AccountID]bool{an.Account: s.sessionsAt == id} }))
}

func (s *site) kill(id cluster.ServerID) { s.change(func() { s.stops[id](); delete(s.nodes, id) }) }

// after checks which nodes can verify an's password after some time.
func (s *site) after(d time.Duration, want cluster.ServerID) {
	s.t.Helper()
	time.Sleep(d) // advances the fake clock
	synctest.Wait()
	var got cluster.ServerID
	for _, id := range []cluster.ServerID{"a", "b", "c", "w"} {
		if _, ok := s.nodes[id].Match(an, "secret"); ok {
			got += id
		}
	}
	if got != want {
		s.t.Fatalf("after %v the nodes %q know the password, want %q", d, got, want)
	}
}

func TestEntryLastsAsLongAsTheSession(t *testing.T) {
	run(t, func(s *site) {
		s.change(func() { clear(s.sent) })
		s.after(3*time.Hour, "abc")
		s.change(func() {
			if n := len(s.sent["b"]); n > 3*1500 {
				s.t.Errorf("an idle session cost %d bytes in three hours", n)
			}
			s.sessionsAt = ""
			clear(s.sent)
		})
		s.after(Lease, "")
		s.change(func() {
			if len(s.sent) > 0 {
				s.t.Errorf("sent without a session: %s", s.sent)
			}
		})
	})
}

func TestEntryOutlivesItsNodeByOneLease(t *testing.T) {
	run(t, func(s *site) {
		s.kill("a")
		s.after(Lease-time.Minute, "bc")
		s.start("a", 0)
		s.change(func() { s.sessionsAt = "" })
		s.after(time.Second, "abc")
		s.after(time.Minute, "") // passing an entry on does not prolong it
	})
}

func TestRollingRestartKeepsEveryEntry(t *testing.T) {
	run(t, func(s *site) {
		others := make([]Credential, batchEntries+1)
		for i := range others {
			others[i].Account = store.AccountID(2 + i)
			s.nodes["a"].Remember(others[i], "other", "")
		}
		s.after(time.Second, "abc")
		for _, id := range []cluster.ServerID{"a", "b", "c"} {
			s.kill(id)
			s.start(id, 0)
			s.after(time.Second, "abc")
		}
		for _, cred := range others {
			if _, ok := s.nodes["c"].Match(cred, "other"); !ok {
				s.t.Fatalf("account %d was lost", cred.Account)
			}
		}
	})
}

func TestNodeCatchesUpAfterAPartition(t *testing.T) {
	run(t, func(s *site) {
		s.change(func() { s.cutOff = "c" })
		s.after(time.Hour, "ab")
		s.change(func() { s.cutOff = "" })
		s.after(2*roundEvery, "abc")
	})
}

func TestOnlyStoreNodesGetDigests(t *testing.T) {
	run(t, func(s *site) {
		s.start("w", 0)
		s.kill("c") // like an older version, it answers no call
		s.kill("b")
		s.start("b", 0)
		s.change(func() { clear(s.sent) })
		s.after(time.Minute, "ab")
		s.change(func() {
			if len(s.sent["w"]) > 0 || bytes.Contains(s.sent["c"], []byte("digest")) || bytes.Contains(s.sent["b"], []byte("secret")) {
				s.t.Errorf("sent %s", s.sent)
			}
		})
	})
}

func TestEntriesAreDeletedDespiteASession(t *testing.T) {
	run(t, func(s *site) {
		s.change(func() { s.off = true })
		s.after(0, "")
		s.after(2*roundEvery, "")
		s.change(func() { s.off = false })
		s.after(2*roundEvery, "")
		s.nodes["a"].Remember(an, "secret", "")
		s.after(time.Second, "abc")
		s.change(func() { s.suspended = true })
		s.after(renewEvery, "")
	})
}

func TestDisplaced(t *testing.T) {
	for name, event := range map[string]func(*site){
		"kill":    func(s *site) { s.kill("a") },
		"restart": func(s *site) { s.kill("a"); s.start("a", 0) },
		"drain":   func(s *site) { s.change(func() { s.leaving = "a" }) },
	} {
		run(t, func(s *site) {
			displaced := func() bool { return s.nodes["b"].Displaced(s.t.Context(), an.Account) }
			s.kill("c")
			before := displaced()
			event(s)
			s.change(func() { s.sessionsAt = "b" })
			time.Sleep(probeAge) // advances the fake clock
			during := displaced()
			time.Sleep(Lease) // likewise
			if after := displaced(); before || !during || after {
				s.t.Errorf("%s: displaced before %v, during %v, after %v", name, before, during, after)
			}
		})
	}
}
