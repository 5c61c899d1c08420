package cluster

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"
)

// A former leader's last write can still be in progress when the next leader's entries arrive.
func TestLogChangesWaitForTheLeadersWrite(t *testing.T) {
	for name, tc := range map[string]struct {
		change   func(entries) error
		wantLast uint64
	}{
		"append":   {func(s entries) error { return s.StoreLog(&raft.Log{Index: 4, Term: 2, Type: raft.LogCommand}) }, 4},
		"truncate": {func(s entries) error { return s.DeleteRange(2, 3) }, 1},
		"request": {func(s entries) error {
			return s.n.leaderWrites.awaitBefore(raft.RPC{Command: &raft.AppendEntriesRequest{}})
		}, 3},
		"snapshot": {func(s entries) error {
			return s.n.leaderWrites.awaitBefore(raft.RPC{Command: &raft.InstallSnapshotRequest{}})
		}, 3},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				h := newHalf(t, vfs.NewMem(), at(0, 0))
				h.fill(t, 1, 2, 1)
				s := entries{h.log, h.Node}
				release, changed := make(chan struct{}), make(chan error, 1)
				h.leaderWrites.start([]*raft.Log{{Index: 3, Term: 1, Type: raft.LogCommand}}, func(logs []*raft.Log) error {
					<-release
					return s.write(logs)
				})
				go func() { changed <- tc.change(s) }()
				synctest.Wait()
				if len(changed) > 0 {
					t.Error("the change did not wait for the write")
				}
				close(release)
				if err := errors.Join(<-changed, h.leaderWrites.await()); err != nil {
					t.Fatal(err)
				}
				if last := h.bounds(t)[1]; last != tc.wantLast {
					t.Errorf("the log ends at entry %d, want %d", last, tc.wantLast)
				}
			})
		})
	}
}

// Raft believes that such a node has the entries, and would acknowledge them to the next leader.
func TestNodeWhoseWriteFailedAcknowledgesNothing(t *testing.T) {
	l := newLab(t, 2)
	from, to := l.members[0], l.members[1]
	send := func() error {
		id := raft.ServerID(to.id)
		req := &raft.AppendEntriesRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}, PrevLogEntry: 1}
		return from.trans.NetworkTransport.AppendEntries(id, bindAddress(id, raft.ServerAddress(to.addr)), req, &raft.AppendEntriesResponse{})
	}
	if err := send(); err != nil {
		t.Fatal(err)
	}
	to.leaderWrites.start([]*raft.Log{{Index: 1000}}, func([]*raft.Log) error { return errors.New("disk failed") })
	if err := send(); err == nil || !strings.Contains(err.Error(), "disk failed") {
		t.Errorf("the request got %v, want the error of the write", err)
	}
}

func TestCloseWaitsForTheLeadersWrite(t *testing.T) {
	l := newLab(t, 1)
	m := l.leader()
	node, finished := m.Node, make(chan struct{})
	node.leaderWrites.start([]*raft.Log{{Index: 1000}}, func([]*raft.Log) error {
		<-node.ctx.Done()
		time.Sleep(200 * time.Millisecond) // lets a Close that does not wait return first
		close(finished)
		return nil
	})
	l.stop(m)
	select {
	case <-finished:
	default:
		t.Error("the log was closed during a write")
	}
}
