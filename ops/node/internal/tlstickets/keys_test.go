package tlstickets

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/ops/internal/peercall"
)

func TestNodeThatDoesNotTakePartGetsNoKeys(t *testing.T) {
	var sent []byte
	k := New(peercall.Nodes{Call: func(_ context.Context, _ cluster.ServerID, _ string, req []byte) ([]byte, error) {
		sent = append(sent, req...)
		return nil, errors.New("refused")
	}})
	if done := k.exchange(t.Context(), "witness"); done || bytes.Contains(sent, []byte("secret")) {
		t.Errorf("done: %v, sent %s", done, sent)
	}
}

func TestRemovalSparesTheNewKeyOfAFasterNode(t *testing.T) {
	members := []cluster.Server{{ID: "a"}, {ID: "b"}, {ID: "c"}}
	b := New(peercall.Nodes{List: func() []cluster.Server { return members }})
	b.running.Store(true)
	b.followMembers()
	old := b.own
	members = members[:2]
	a := New(peercall.Nodes{Call: func(ctx context.Context, _ cluster.ServerID, _ string, req []byte) ([]byte, error) {
		return b.Answer(ctx, "a", req)
	}})
	a.exchange(t.Context(), "b")
	b.followMembers()
	if hasNew, hasOld := !b.created[a.own].IsZero(), !b.created[old].IsZero(); !hasNew || hasOld {
		t.Errorf("has the new key: %v, has the old key: %v", hasNew, hasOld)
	}
}

func TestKeysRotateExpireAndEndWithARemoval(t *testing.T) {
	// The smallest TLS 1.3 server state: version, type, suite, time, a secret, and empty lists.
	state, err := tls.ParseSessionState(append([]byte{3, 4, 1, 0x13, 1, 0, 0, 0, 0, 0, 0, 0, 0, 1, 42}, make([]byte, 11)...))
	if err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		var removed atomic.Int32
		list := func() []cluster.Server { return []cluster.Server{{ID: "a"}, {ID: "b"}, {ID: "c"}}[:3-removed.Load()] }
		nodes := map[cluster.ServerID]*Keys{}
		for _, s := range list() {
			nodes[s.ID] = New(peercall.Nodes{List: list, Call: func(ctx context.Context, to cluster.ServerID, _ string, req []byte) ([]byte, error) {
				return nodes[to].Answer(ctx, s.ID, req)
			}})
		}
		for _, k := range nodes {
			go k.Run(t.Context())
		}
		issue := func() []byte {
			ticket, err := nodes["a"].Use(&tls.Config{}).Clone().WrapSession(tls.ConnectionState{}, state)
			if err != nil {
				t.Fatal(err)
			}
			return ticket
		}
		check := func(ticket []byte, after time.Duration, at cluster.ServerID, want bool) {
			t.Helper()
			time.Sleep(after) // advances the fake clock
			if got, _ := nodes[at].Use(&tls.Config{}).UnwrapSession(ticket, tls.ConnectionState{}); (got != nil) != want {
				t.Errorf("%s accepts the ticket: %v", at, !want)
			}
		}
		first := issue()
		check(first, lifetime-time.Minute, "b", true)
		second := issue()
		check(first, 2*time.Minute, "b", false)
		check(second, 0, "b", true)
		removed.Store(1)
		check(second, time.Minute, "b", false)
		check(issue(), 0, "b", true)
		check(issue(), 0, "c", false)
	})
}
