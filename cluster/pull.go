package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/store/broken"
	"github.com/quorumail/quorumail/store/durable"
)

const (
	// pullRecheck is how often a member checks whether it still needs its snapshot.
	pullRecheck = time.Second
	// pushAfter is how long a member tries to begin a pull before it asks the leader to push. The
	// leader may be able to connect to a member that cannot connect to anyone.
	pushAfter = 20 * time.Second
	// pushAgainAfter is the same for a member that has part of a snapshot, which a push makes useless.
	pushAgainAfter = 10 * time.Minute
)

// snapshotPull is a member's side of a snapshot transfer. The member goes on voting and answering
// heartbeats, and its old state and log stay as they are until the new state is complete.
type snapshotPull struct {
	monitor *transferMonitor
	order   atomic.Pointer[pullOrder] // the latest one
	wake    chan struct{}             // holds one: a leader has said that a snapshot is needed
	// busy is set while the incoming state is in use, or a pushed snapshot takes its place.
	busy     atomic.Bool
	cancel   atomic.Pointer[context.CancelFunc] // of the latest pull
	wantPush atomic.Bool
	ready    atomic.Pointer[pulledState] // that Raft is about to install
}

type pullOrder struct {
	snapshotNeeded
	leader ServerID
}

// pulledState belongs to whoever takes it out of snapshotPull.ready.
type pulledState struct {
	IncomingState
	at   Position
	done chan struct{} // closed when Activate has returned
}

// prepareTransfers comes before anything that greets other nodes.
func (n *Node) prepareTransfers() {
	n.views.of = map[ServerID]*view{}
	n.pull.wake = make(chan struct{}, 1)
	n.pull.monitor = newTransferMonitor(durable.Disk{FS: n.cfg.FS}, n.cfg.DataDir, n.cfg.Logger)
	n.Handle(methodSnapshotNeeded, n.handleSnapshotNeeded)
	n.HandleStream(methodRanges, n.serveRanges)
}

func (n *Node) handleSnapshotNeeded(ctx context.Context, leader ServerID, raw []byte) ([]byte, error) {
	order := &pullOrder{leader: leader}
	if err := json.Unmarshal(raw, &order.snapshotNeeded); err != nil {
		return nil, fmt.Errorf("read the request: %w", err)
	}
	if _, ok := n.cfg.Machine.(RangeMachine); !ok || n.pull.wantPush.Load() {
		return json.Marshal(pullState{Push: true})
	}
	n.pull.order.Store(order)
	if n.hasCommitted(order.Index, order.Term) {
		if broken.On(broken.SnapshotUnneeded) {
			return nil, errNotNeeded
		}
		return json.Marshal(pullState{Index: order.Index, Term: order.Term}) // see skipCheckpoint
	}
	task.Wake(n.pull.wake)
	ctx, cancel := context.WithTimeout(ctx, pullWait)
	defer cancel()
	_ = n.applied.wait(ctx, n.ctx.Done(), order.Oldest) // the leader asks again
	at := n.cfg.Machine.Position()
	return json.Marshal(pullState{Index: at.Index, Term: at.Term})
}

// pullSnapshots loads a snapshot whenever the leader asks for it, until the node is closed.
func (n *Node) pullSnapshots(machine RangeMachine) {
	for {
		var recheck <-chan time.Time
		if n.pull.monitor.current().Index != 0 {
			recheck = time.After(pullRecheck)
		}
		select {
		case <-n.ctx.Done():
			return
		case <-n.pull.wake:
			n.pull.ifIdle(func() { n.pullSnapshot(machine) })
		case <-recheck:
			n.endPullIfCaughtUp(machine)
		}
	}
}

func (p *snapshotPull) ifIdle(f func()) {
	if p.busy.CompareAndSwap(false, true) {
		defer p.busy.Store(false)
		f()
	}
}

// interrupt ends the pull that is running, if any.
func (p *snapshotPull) interrupt() {
	if cancel := p.cancel.Load(); cancel != nil {
		(*cancel)()
	}
}

func (n *Node) endPullIfCaughtUp(machine RangeMachine) {
	ctx, cancel := context.WithTimeout(n.ctx, n.timeoutFor(n.cfg.ID, pullRecheck))
	defer cancel()
	if n.cfg.Machine.Position().Index < n.pull.monitor.current().Index || n.ReadBarrier(ctx) != nil {
		return
	}
	n.pull.ifIdle(func() {
		if err := n.pull.monitor.discard(machine); err != nil {
			n.cfg.Logger.Warn("failed to delete a partly received snapshot", "pkg", "cluster", "err", err)
		}
	})
}

// pullSnapshot returns when it has installed a snapshot, or when a new leader sends entries from a
// longer log, or pushes a snapshot.
func (n *Node) pullSnapshot(machine RangeMachine) {
	p, last := &n.pull, n.raft.LastIndex()
	needed := func() bool { return n.needsSnapshot() && n.raft.LastIndex() == last }
	if !needed() {
		return
	}
	var watching sync.WaitGroup
	defer watching.Wait()
	ctx, cancel := context.WithCancel(n.ctx)
	defer cancel()
	p.cancel.Store(&cancel)
	watching.Go(func() {
		for task.Sleep(ctx, pullRecheck) && needed() {
		}
		cancel()
	})
	record := p.monitor.change(func(r *transferRecord) { r.Index = max(r.Index, p.order.Load().Oldest) })
	n.cfg.Logger.Info("loading a snapshot, because this node is too far behind to catch up from the log", "pkg", "cluster", "done_bytes", record.Done)
	t := newTransfer(machine, p.monitor, 2*n.timeoutFor(n.cfg.ID, sourcePause/2), n.openRanges)
	defer func() { t.close(); p.monitor.end(); p.wantPush.Store(false) }()
	for needed() {
		order := p.order.Load()
		err := t.attempt(ctx, n.snapshotSources(order.leader), order.Oldest, order.Wanted)
		if err == nil && !t.reaches(p.order.Load().Oldest) {
			continue // the log has moved past it, and another pass fetches only the differences
		}
		if err == nil {
			var used bool
			if used, err = n.installPulled(ctx, t.receiver); used {
				return
			}
		}
		p.wantPush.Store(t.needsPush() && !n.isOffsite(n.cfg.ID))
		if !t.awaitRetry(ctx, err) {
			return
		}
	}
}

// needsPush reports whether no source could be reached for long. A local failure would hit a push too.
func (t *transfer) needsPush() bool {
	return t.receiver != nil && (t.receiver.HeldBytes == 0 && t.stalled() > pushAfter || t.stalled() > pushAgainAfter)
}

func (n *Node) needsSnapshot() bool {
	order := n.pull.order.Load()
	return n.cfg.Machine.Position().Index < order.Oldest && !n.hasCommitted(order.Index, order.Term)
}

func (n *Node) openRanges(ctx context.Context, source string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, n.timeoutFor(ServerID(source), meetTimeout))
	defer cancel()
	return n.OpenStream(ctx, ServerID(source), methodRanges)
}

// snapshotSources returns the nodes that are asked for a snapshot. The leader is first: it is known
// to be running, and this node's old configuration may not have it.
func (n *Node) snapshotSources(leader ServerID) []string {
	sources := []string{string(leader)}
	for _, s := range slices.DeleteFunc(n.otherVoters(), func(s Server) bool { return s.ID == leader }) {
		sources = append(sources, string(s.ID))
	}
	return sources
}

// installPulled has Raft install a complete state as if the leader had sent it. A snapshot holds
// only committed entries, so it is valid in any term. It reports whether the state is used up.
func (n *Node) installPulled(ctx context.Context, r *rangeReceiver) (used bool, err error) {
	at := r.Position
	if n.hasCommitted(at.Index, at.Term) {
		r.needNewView() // only a newer view can tell the leader that
		return false, errNotNeeded
	}
	pulled := &pulledState{r.state, at, make(chan struct{})}
	n.pull.ready.Store(pulled)
	err = n.injectSnapshot(ctx, at)
	if n.pull.ready.Swap(nil) != nil {
		return false, fmt.Errorf("install the snapshot: %w", err)
	}
	<-pulled.done // Raft does not wait for it when it shuts down
	if n.cfg.Machine.Position().Index >= at.Index {
		err = n.pull.monitor.installed()
	}
	if err != nil && ctx.Err() == nil {
		n.cfg.Logger.Warn("failed to finish the installation of a snapshot", "pkg", "cluster", "err", err)
		task.Sleep(ctx, maxTransferRetry)
	}
	return true, err
}

// injectSnapshot gives Raft an InstallSnapshot request whose data is only a placeholder.
func (n *Node) injectSnapshot(ctx context.Context, at Position) error {
	const placeholder = "pulled"
	// Raft would install it even as the leader of the request's term. A node that is a follower after
	// the term was read can lead only in a later term, and then ignores the request.
	term := n.raft.CurrentTerm()
	if n.raft.State() != raft.Follower {
		return errors.New("an election is under way")
	}
	address, leader := n.raft.LeaderWithID()
	req := &raft.InstallSnapshotRequest{SnapshotVersion: raft.SnapshotVersionMax, Term: max(term, at.Term),
		RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(leader), Addr: n.trans.EncodePeer(leader, address)}}
	setSnapshot(req, at, int64(len(placeholder)))
	answer := make(chan raft.RPCResponse, 1)
	rpc := raft.RPC{Command: req, Reader: strings.NewReader(placeholder), RespChan: answer}
	if err := n.leaderWrites.awaitBefore(rpc); err != nil {
		return err
	}
	select {
	case n.trans.requests <- rpc:
	case <-ctx.Done():
		return ctx.Err()
	}
	res := <-answer // Raft always answers
	if done, _ := res.Response.(*raft.InstallSnapshotResponse); res.Error == nil && (done == nil || !done.Success) {
		return errors.New("the term has changed")
	}
	return res.Error
}

// restore replaces the state with the one that was pulled, or else with the pushed snapshot r.
func (n *Node) restore(index uint64, r io.Reader) error {
	p := &n.pull
	if pulled := p.ready.Load(); pulled != nil && pulled.at.Index == index && p.ready.CompareAndSwap(pulled, nil) {
		defer close(pulled.done)
		return pulled.Activate(pulled.at)
	}
	for !p.busy.CompareAndSwap(false, true) {
		p.interrupt() // each time, because a pull may have begun just now
		time.Sleep(pullAskPause)
	}
	defer p.busy.Store(false)
	return n.cfg.Machine.Restore(r)
}

// keepForTransfers returns the index from which this node asks the others to keep their logs, or 0.
// Any of them may be the leader when a snapshot has arrived. The source asks for as long as it has
// the view, and the receiver until it has caught up.
func (n *Node) keepForTransfers() uint64 {
	keep := n.views.oldest(longTransfer)
	if r := n.pull.monitor.current(); r.Long && !n.isOffsite(n.cfg.ID) {
		keep = lowestIndex(keep, max(r.Index, n.raft.LastIndex()))
	}
	return keep
}
