package cluster

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"
	"golang.org/x/time/rate"

	"github.com/quorumail/quorumail/cluster/transport"
	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/store/durable"
)

const (
	// pullWarnAfter is how long a download may make no progress before that is logged.
	pullWarnAfter = time.Minute
	// maxPullRetry bounds the pause after failures. Each attempt may make a source scan its state.
	maxPullRetry = 30 * time.Second
	// joinPatience is how long the download of a joining member may make no progress.
	joinPatience = 15 * time.Minute
)

// snapshotPull is an off-site member's side of a snapshot transfer.
type snapshotPull struct {
	download *download     // pullSnapshots owns it
	wake     chan struct{} // holds one: the leader has said that a snapshot is needed
	first    atomic.Uint64 // where the leader's log began then
	// index is the position of the snapshot, or a lower bound while that is not known. The other nodes
	// keep their logs from there. It is 0 once this node has caught up.
	index atomic.Uint64
}

func (n *Node) loadPull() {
	n.pull.download = openDownload(n.cfg.FS, n.cfg.DataDir, func(ctx context.Context, source string) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(ctx, offsiteTimeout)
		defer cancel()
		return n.OpenStream(ctx, ServerID(source), methodPullSnapshot)
	})
	n.pull.download.began = func(e exportInfo) { n.pull.index.Store(e.Position.Index) }
	n.pull.index.Store(n.pull.download.Export.Position.Index)
}

// handleSnapshotNeeded is told where the leader's log begins, and answers with this node's position.
func (n *Node) handleSnapshotNeeded(_ context.Context, _ ServerID, raw []byte) ([]byte, error) {
	var first uint64
	if err := json.Unmarshal(raw, &first); err != nil {
		return nil, fmt.Errorf("read the request: %w", err)
	}
	at := n.cfg.Machine.Position()
	if n.pull.first.Store(first); at.Index < first {
		task.Wake(n.pull.wake)
	}
	return json.Marshal(Position{Index: at.Index, Term: at.Term})
}

// pullSnapshots loads a snapshot whenever the leader asks for it, until the node is closed.
func (n *Node) pullSnapshots() {
	for {
		var recheck <-chan time.Time
		if n.pull.index.Load() != 0 {
			recheck = time.After(pullRetry)
		}
		select {
		case <-n.ctx.Done():
			return
		case <-n.pull.wake:
			n.pullSnapshot()
		case <-recheck:
			n.endPullIfCaughtUp()
		}
	}
}

func (n *Node) endPullIfCaughtUp() {
	ctx, cancel := context.WithTimeout(n.ctx, pullRetry)
	defer cancel()
	if n.cfg.Machine.Position().Index < n.pull.index.Load() || n.ReadBarrier(ctx) != nil {
		return
	}
	n.pull.index.Store(0)
	if err := n.pull.download.discard(); err != nil {
		n.cfg.Logger.Warn("failed to delete a downloaded snapshot", "pkg", "cluster", "err", err)
	}
}

// pullSnapshot returns when it has installed a snapshot, or when a new leader with a longer log sends
// entries instead. Until the installation, the old state and log stay as they are.
func (n *Node) pullSnapshot() {
	d := n.pull.download
	last := n.raft.LastIndex()
	needed := func() bool { return n.cfg.Machine.Position().Index < n.pull.first.Load() && n.raft.LastIndex() == last }
	if !needed() {
		return
	}
	var watching sync.WaitGroup
	defer watching.Wait()
	ctx, cancel := context.WithCancel(n.ctx)
	defer cancel()
	watching.Go(func() {
		for task.Sleep(ctx, pullRetry) && needed() {
		}
		cancel()
	})
	n.pull.index.Store(cmp.Or(d.Export.Position.Index, n.pull.first.Load()))
	n.cfg.Logger.Info("loading a snapshot, because this replica is too far behind to catch up from the log", "pkg", "cluster", "received_bytes", d.Received)
	for retry := newPullRetry(d, n.cfg.Logger); needed(); {
		err := d.resume(ctx, n.snapshotSources(), n.pull.first.Load())
		if err == nil {
			err = n.installDownload(d)
		}
		if err != nil && !retry.wait(ctx, err) {
			return
		}
	}
}

// snapshotSources returns the voters in the order in which they are asked for a snapshot.
func (n *Node) snapshotSources() []string {
	var stores, witnesses []string
	for _, s := range n.latest().Servers {
		switch {
		case !s.Voter:
		case n.cfg.IsWitness(s.ID): // its disk is small
			witnesses = append(witnesses, string(s.ID))
		default:
			stores = append(stores, string(s.ID))
		}
	}
	rand.Shuffle(len(stores), func(i, j int) { stores[i], stores[j] = stores[j], stores[i] })
	return append(stores, witnesses...)
}

// installDownload hands a complete download to Raft as if the leader had sent it. A snapshot holds
// only committed entries, so it is valid in any term.
func (n *Node) installDownload(d *download) error {
	at := d.Export.Position
	if n.hasCommitted(at.Index, at.Term) {
		return d.discard()
	}
	address, leader := n.raft.LeaderWithID()
	req := &raft.InstallSnapshotRequest{
		RPCHeader:       raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(leader), Addr: n.trans.EncodePeer(leader, address)},
		SnapshotVersion: raft.SnapshotVersionMax, Term: max(n.raft.CurrentTerm(), at.Term), LastLogIndex: at.Index, LastLogTerm: at.Term,
		Configuration: raft.EncodeConfiguration(toRaft(at.Configuration)), ConfigurationIndex: at.Configuration.Index, Size: d.Export.StateBytes,
	}
	err := d.read(func(r io.Reader) error {
		answer := make(chan raft.RPCResponse, 1)
		select {
		case n.trans.requests <- raft.RPC{Command: req, Reader: r, RespChan: answer}:
		case <-n.ctx.Done():
			return errStopping
		}
		res := <-answer // Raft always answers, and reads from r until then
		if done, _ := res.Response.(*raft.InstallSnapshotResponse); res.Error == nil && (done == nil || !done.Success) {
			return errors.New("the term has changed")
		}
		return res.Error
	})
	if err != nil {
		return fmt.Errorf("install the snapshot: %w", err)
	}
	return d.discard()
}

// pullRetries paces the attempts of a download.
type pullRetries struct {
	d        *download
	log      *slog.Logger
	received int64
	progress time.Time
	warn     rate.Sometimes
}

func newPullRetry(d *download, log *slog.Logger) *pullRetries {
	return &pullRetries{d: d, log: log, received: d.Received, progress: time.Now(), warn: rate.Sometimes{Interval: time.Hour}}
}

// wait pauses after a failed attempt, and reports whether ctx is still live.
func (r *pullRetries) wait(ctx context.Context, err error) bool {
	if r.d.Received != r.received {
		r.received, r.progress = r.d.Received, time.Now()
	}
	stalled := time.Since(r.progress)
	if stalled >= pullWarnAfter && !errors.Is(err, errExporting) && ctx.Err() == nil {
		r.warn.Do(func() {
			r.log.Warn("failed to load a snapshot; will retry", "pkg", "cluster", "received_bytes", r.d.Received, "total_bytes", r.d.Export.FileBytes, "err", err)
		})
	}
	return task.Sleep(ctx, min(max(stalled/2, pullRetry/8), maxPullRetry))
}

// PullCheckpoint is FetchCheckpoint for a node that joins as an off-site member. The transfer obeys
// the cluster's bandwidth limit, and resumes after a broken connection or a restart.
func PullCheckpoint(ctx context.Context, p *transport.Port, addresses []string, dataDir string, machine Machine, fs vfs.FS, log *slog.Logger) error {
	fs = cmp.Or(fs, vfs.Default)
	d := openDownload(fs, dataDir, func(ctx context.Context, address string) (net.Conn, error) {
		c, err := p.Dial(ctx, transport.ProtoBulk, "", address)
		if err != nil {
			return nil, err
		}
		return beginStream(c, methodPullSnapshot)
	})
	for retry := newPullRetry(d, log); ; {
		err := d.resume(ctx, addresses, 0)
		if err == nil {
			break
		}
		if !retry.wait(ctx, err) || !errors.Is(err, errExporting) && time.Since(retry.progress) > joinPatience {
			return err
		}
	}
	f := fetcher{raftDir: filepath.Join(dataDir, raftFolder), machine: machine, disk: durable.Disk{FS: fs}}
	at := d.Export.Position
	if err := d.read(func(r io.Reader) error {
		return f.restore(installMark{Index: at.Index, Term: at.Term, LogEmpty: true}, r)
	}); err != nil {
		return err
	}
	return d.discard()
}
