package bigstore

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/node/identity"
	"github.com/quorumail/quorumail/ops/node/machine"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Memtables are far larger than a node's, so that compactions rewrite the data less often.
const (
	memTableBytes = 128 << 20
	cacheBytes    = 256 << 20
)

// node is the opened stores of a stopped node. It applies commands as if its log had them.
type node struct {
	cfg     *config.Config
	id      identity.Node
	cache   *kv.Cache
	blobs   *blob.Disk
	machine *state.Machine

	server      *storepb.Server
	epoch       uint64
	incarnation [16]byte
	seq         uint64
	results     []state.AppliedResult // of the present call of apply
}

func openNode(ctx context.Context, cfg *config.Config) (n *node, err error) {
	id, err := identity.Load(cfg.DataDir, "")
	if err != nil {
		return nil, err
	}
	n = &node{cfg: cfg, id: id, cache: kv.NewCache(cacheBytes)}
	_, _ = rand.Read(n.incarnation[:]) // never fails
	if n.blobs, err = blob.Open(blob.Config{Dir: filepath.Join(cfg.DataDir, "blobs"), Cache: n.cache, IndexMemTableBytes: memTableBytes}); err != nil {
		n.cache.Close()
		return nil, err
	}
	n.machine, err = state.Open(state.Config{Dir: filepath.Join(cfg.DataDir, "state"), Cache: n.cache, Blobs: n.blobs, MemTableBytes: memTableBytes, NoSpareLogs: true})
	if err != nil {
		defer n.cache.Close()
		return nil, errors.Join(err, n.blobs.Close())
	}
	n.machine.OnApplied(func(a state.Applied) { n.results = append(n.results, a.Results...) })
	if err := errors.Join(n.readMembership(), n.checkLogApplied(ctx)); err != nil {
		return nil, errors.Join(err, n.close())
	}
	return n, nil
}

func (n *node) close() error {
	defer n.cache.Close()
	return errors.Join(n.machine.Close(), n.blobs.Close())
}

func (n *node) readMembership() error {
	servers := n.machine.Position().Servers
	if len(servers) != 1 {
		return fmt.Errorf("the node must be the only member of its cluster, which has %d", len(servers))
	}
	v := n.machine.View()
	defer v.Close()
	record, err := v.Cluster()
	if err != nil {
		return err
	}
	n.epoch = record.Epoch
	n.server, err = v.Server(store.ServerID(servers[0].Id))
	return err
}

// checkLogApplied makes sure that replaceLog will lose nothing.
func (n *node) checkLogApplied(ctx context.Context) error {
	log, err := cluster.OpenStoppedLog(ctx, n.cfg.DataDir, n.cfg.Raft.LogStore, nil)
	if err != nil {
		return err
	}
	defer log.Close()
	return log.Behind(machine.Of(n.machine).Position(), func(e cluster.Entry) error {
		if e.Command != nil {
			return fmt.Errorf("log entry %d is not applied: start the node and stop it cleanly", e.Index)
		}
		return nil
	})
}

// replaceLog makes the state durable, and lets the Raft log continue after it.
func (n *node) replaceLog(ctx context.Context) error {
	if err := n.machine.Persist(); err != nil {
		return err
	}
	if err := cluster.BeginLogAt(ctx, n.cfg.DataDir, n.cfg.Raft.LogStore, machine.Of(n.machine).Position()); err != nil {
		return err
	}
	return n.id.Save(n.cfg.DataDir) // marks the new log as this node's
}

// apply applies commands, all of which must succeed. Their results are valid until the next call.
func (n *node) apply(commands ...*storepb.Command) ([]state.AppliedResult, error) {
	pos := n.machine.Position()
	entries := make([]state.Entry, len(commands))
	for i, c := range commands {
		n.seq++
		c.Version, c.Incarnation, c.Seq, c.Lowest, c.Server = state.CommandVersion, n.incarnation[:], n.seq, n.seq, n.server.Id
		raw, err := proto.Marshal(c)
		if err != nil {
			return nil, err
		}
		entries[i] = state.Entry{Index: pos.Index + 1 + uint64(i), Term: pos.Term, Command: raw}
	}
	n.results = n.results[:0]
	if err := n.machine.Apply(entries); err != nil {
		return nil, err
	}
	for _, r := range n.results {
		if err := state.ResultError(r.Result); err != nil {
			return nil, err
		}
	}
	return n.results, nil
}

// addMessages stores the bodies of messages, and then applies their commands.
func (n *node) addMessages(ctx context.Context, messages []message) error {
	quorum := []*storepb.Ack{{Server: n.server.Id, DataIncarnation: n.server.DataIncarnation}}
	commands := make([]*storepb.Command, len(messages))
	for i, m := range messages {
		ref := m.add.Body
		ref.Epoch, ref.Quorum = n.epoch, quorum
		if err := n.blobs.Put(ctx, store.BodyID(ref.Id), n.epoch, bytes.NewReader(m.container), ref.EncodedBytes, false); err != nil {
			return err
		}
		commands[i] = &storepb.Command{TimeUnixMs: m.arrived.UnixMilli(), Op: &storepb.Command_AddMessage{AddMessage: m.add}}
	}
	_, err := n.apply(commands...)
	return err
}

// expireLedger advances the replicated clock until the ledger has dropped the generated messages.
// A real store has ledger records for its newest mail only.
func (n *node) expireLedger() error {
	for range store.DefaultTraceDays + 1 {
		tick := &storepb.Tick{Ms: uint64(24 * time.Hour / time.Millisecond)}
		if _, err := n.apply(&storepb.Command{TimeUnixMs: time.Now().UnixMilli(), Op: &storepb.Command_Tick{Tick: tick}}); err != nil {
			return fmt.Errorf("advance the replicated clock: %w", err)
		}
	}
	return nil
}
