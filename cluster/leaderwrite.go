package cluster

import (
	"slices"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/quorumail/quorumail/store/broken"
)

// hashicorp/raft has the leader sync new entries before it sends them, so a commit takes two fsyncs
// in a row. Here the leader's write runs in the background while the followers write (Ongaro's
// dissertation, section 10.2.1). Raft counts the leader's copy at once, so three rules keep it from
// acting on entries that are not durable:
//
//   - A follower's acknowledgement reaches Raft only after the leader's own write has finished.
//     Every quorum includes a follower, so a committed entry is durable on the leader too.
//   - A leader that is the only voter, and any entry that is not a command, is written at once.
//   - A request from another leader waits for the write. Otherwise this node could acknowledge an
//     entry, or apply it, before it is in its log.

// leaderWrite is a batch of entries that is being written, or whose write has failed.
type leaderWrite struct {
	logs []*raft.Log
	done chan struct{}
	err  error // set before done is closed
}

// leaderWrites runs one background write at a time.
type leaderWrites struct {
	raft    atomic.Pointer[raft.Raft]   // nil while Raft starts
	current atomic.Pointer[leaderWrite] // nil if everything is durable
}

// allowed reports whether logs may be written in the background. It must be called from Raft's main
// goroutine, which is the one that changes the configuration.
func (w *leaderWrites) allowed(self ServerID, logs []*raft.Log) bool {
	r := w.raft.Load()
	if r == nil || r.State() != raft.Leader || len(logs) == 0 {
		return false
	}
	if slices.ContainsFunc(logs, func(l *raft.Log) bool { return l.Type != raft.LogCommand }) {
		return false
	}
	f := r.GetConfiguration()
	return f.Error() == nil && slices.ContainsFunc(f.Configuration().Servers, func(s raft.Server) bool {
		return s.Suffrage == raft.Voter && ServerID(s.ID) != self
	})
}

// start calls write in the background. The previous write must have succeeded.
func (w *leaderWrites) start(logs []*raft.Log, write func([]*raft.Log) error) {
	next := &leaderWrite{logs: logs, done: make(chan struct{})}
	w.current.Store(next)
	go func() {
		defer close(next.done)
		if next.err = write(logs); next.err == nil {
			w.current.Store(nil)
		}
	}()
}

// get finds an entry that is being written.
func (w *leaderWrites) get(index uint64, e *raft.Log) bool {
	c := w.current.Load()
	if c == nil || index < c.logs[0].Index || index > c.logs[len(c.logs)-1].Index {
		return false
	}
	*e = *c.logs[index-c.logs[0].Index]
	return true
}

// await returns when all entries so far are durable.
func (w *leaderWrites) await() error { return w.awaitIndex(^uint64(0)) }

// awaitBefore is await if rpc comes from another leader. Votes need not wait.
func (w *leaderWrites) awaitBefore(rpc raft.RPC) error {
	switch rpc.Command.(type) {
	case *raft.AppendEntriesRequest:
		return w.await()
	case *raft.InstallSnapshotRequest:
		if !broken.On(broken.SnapshotOwnWrite) {
			return w.await()
		}
	}
	return nil
}

// awaitIndex returns when the entries up to index are durable.
func (w *leaderWrites) awaitIndex(index uint64) error {
	c := w.current.Load()
	if c == nil || index < c.logs[0].Index {
		return nil
	}
	<-c.done
	return c.err
}

// StoreLogs writes entries durably, or on the leader starts to.
func (s entries) StoreLogs(logs []*raft.Log) error {
	w := &s.n.leaderWrites
	if err := w.await(); err != nil {
		return err
	}
	if !w.allowed(s.n.cfg.ID, logs) {
		return s.write(logs)
	}
	w.start(logs, s.write)
	return nil
}

// GetLog reads an entry, which may not be durable yet.
func (s entries) GetLog(index uint64, e *raft.Log) error {
	if s.n.leaderWrites.get(index, e) {
		return nil
	}
	return s.Log.GetLog(index, e)
}

// LastIndex returns the index of the newest entry, once that is durable.
func (s entries) LastIndex() (uint64, error) {
	if err := s.n.leaderWrites.await(); err != nil {
		return 0, err
	}
	return s.Log.LastIndex()
}
