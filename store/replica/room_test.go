package replica

import (
	"context"
	"errors"
	"testing"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/store"
)

// TestRepairLeavesRoomForTheLog: a body that a node refused because its disk is full is not fetched then either, and is when there is room again.
func TestRepairLeavesRoomForTheLog(t *testing.T) {
	c := newTestCluster(t)
	account := c.account()
	n := c.nodes[2]
	n.free.Store(n.cfg.MinFreeBytes/2 - 1)
	id := c.nodes[0].mustAdd(account, message(20_000))
	c.everywhere()
	if err := n.repair(context.Background()); !errors.Is(err, store.ErrNoSpace) || n.has(id) {
		t.Errorf("the repair on a full disk: %v, the body is there: %v", err, n.has(id))
	}
	if _, err := n.read(id); err != nil {
		t.Errorf("a reader on a full disk: %v", err)
	}
	n.free.Store(1 << 40)
	task.Wake(n.fetchNow)
	c.wait("the body", func() bool { return n.has(id) && c.nodes[0].missing("n3") == 0 })
}

// TestReadersLeaveRoomOnTheDisk: large bodies that are read through other nodes pass through files here, which have a limit; a single one always finds room.
func TestReadersLeaveRoomOnTheDisk(t *testing.T) {
	c := newTestCluster(t, func(c *Config) { c.MinFreeBytes = 20 << 20 })
	account := c.account()
	n := c.nodes[2]
	n.free.Store(n.cfg.MinFreeBytes/2 - 1) // so that it neither takes nor fetches them
	first, second := c.nodes[0].mustAdd(account, message(3<<19)), c.nodes[0].mustAdd(account, message(3<<19))
	c.everywhere()
	body, err := n.OpenBody(context.Background(), first)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := n.OpenBody(context.Background(), second); !errors.Is(err, store.ErrUnavailable) {
		t.Errorf("a second one beside it: %v", err)
	}
	if err := body.Close(); err != nil {
		t.Error(err)
	}
	if _, err := n.read(second); err != nil {
		t.Errorf("when the first is closed: %v", err)
	}
}

// With two disks, the fuller one decides about new mail, and the body disk about room for bodies.
func TestRoomForBodiesIsMeasuredOnTheBodyDisk(t *testing.T) {
	r := &Replica{cfg: Config{MinFreeBytes: 100 << 20,
		FreeBytes:     func() (int64, error) { return 1 << 20, nil },
		BodyFreeBytes: func() (int64, error) { return 10 << 30, nil }}}
	if _, err := r.spoolLimit(); !errors.Is(err, store.ErrNoSpace) {
		t.Errorf("new mail with a full data disk: %v", err)
	}
	if err := r.roomFor(1 << 30); err != nil || r.spoolShare() != 1<<30 || r.roomToCompact() != 10<<30-reclaimSpareBytes {
		t.Errorf("room for bodies: %v; for spools: %d; for compaction: %d", err, r.spoolShare(), r.roomToCompact())
	}
	if err := r.roomFor(10 << 30); err == nil {
		t.Error("found room for more than the body disk has")
	}
}
