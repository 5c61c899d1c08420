package roster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/cluster/transport"
	"github.com/quorumail/quorumail/queue"
)

// The warning tells the administrator to empty the data directory, so an address that a member has
// merely left must not trigger it.
func TestOnlyMissingMembersAreReplaced(t *testing.T) {
	contacts := map[cluster.ServerID]cluster.Contact{"moved": {}, "missing": {Trouble: "m:1: the node there belongs to another cluster"}}
	addresses := func(id cluster.ServerID) []string {
		return map[cluster.ServerID][]string{"moved": {"new:1", "old:1"}, "missing": {"m:1"}}[id]
	}
	if got := replaced([]string{"gone:1", "m:1", "old:1"}, contacts, addresses); !slices.Equal(got, []string{"m:1"}) {
		t.Errorf("got %v", got)
	}
}

func TestStandingByAnswer(t *testing.T) {
	refused := fmt.Errorf("connect: %w", &net.OpError{Op: "dial", Err: os.NewSyscallError("connect", syscall.ECONNREFUSED)})
	for _, tt := range []struct {
		name string
		raw  string
		err  error
		want queue.Standing
	}{
		{"it is ready", `{"ready":true}`, nil, queue.Working},
		{"its disk is low", `{"ready":false,"why":"100 MiB free"}`, nil, queue.Unable},
		{"an older program answers", "", fmt.Errorf("ask: %w", transport.RemoteError{Text: "there is no call"}), queue.Unable},
		{"nobody listens", "", refused, queue.Gone},
		{"nobody listens at any of its addresses", "", errors.Join(refused, refused), queue.Gone},
		{"one of its addresses is silent", "", errors.Join(refused, context.DeadlineExceeded), queue.Silent},
		{"it does not answer", "", context.DeadlineExceeded, queue.Silent},
		{"the connection was lost", "", syscall.ECONNRESET, queue.Silent},
	} {
		if got := standingByAnswer([]byte(tt.raw), tt.err); got != tt.want {
			t.Errorf("%s: %d, want %d", tt.name, got, tt.want)
		}
	}
}

func TestShutGossipIsToldOnceItLasts(t *testing.T) {
	w := &gossipWatch{}
	text := func(id cluster.ServerID, address string) string { return string(id) + " " + address }
	now := time.Unix(1_800_000_000, 0)
	unheard := map[cluster.ServerID]string{"b": "192.0.2.2:7401"}
	for i, step := range []struct {
		unheard map[cluster.ServerID]string
		after   time.Duration
		want    int
	}{{unheard, 0, 0}, {unheard, gossipPatience / 2, 0}, {unheard, gossipPatience, 1}, {nil, time.Second, 0}, {unheard, time.Second, 0}} {
		now = now.Add(step.after)
		w.see(step.unheard, now, text)
		if got := w.warnings(); len(got) != step.want {
			t.Errorf("step %d: %q", i, got)
		}
	}
}
