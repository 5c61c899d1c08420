package cluster

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/quorumail/quorumail/store/durable"
)

// pairs is a StateView in memory.
type pairs map[string]string

func (p pairs) Scan(from, to []byte, f func(key, value []byte) error) error {
	var keys []string
	for k := range p {
		if k >= string(from) && (len(to) == 0 || k < string(to)) {
			keys = append(keys, k)
		}
	}
	slices.Sort(keys)
	for _, k := range keys {
		if err := f([]byte(k), []byte(p[k])); err != nil {
			return err
		}
	}
	return nil
}

func (pairs) Close() {}

const pairBytes = 1000

// change adds pairs that do not compress, and overwrites and deletes as many as given.
func (p pairs) change(rng *rand.Rand, add, overwrite, remove int) {
	keys := slices.Sorted(maps.Keys(p))
	value := func() string {
		b := make([]byte, pairBytes-16)
		for i := range b {
			b[i] = byte(rng.Uint32())
		}
		return string(b)
	}
	for range add {
		p[fmt.Sprintf("%016x", rng.Uint64())] = value()
	}
	for range overwrite {
		p[keys[rng.IntN(len(keys))]] = value()
	}
	for range remove {
		delete(p, keys[rng.IntN(len(keys))])
	}
}

// rangeNotes is notes with a RangeMachine beside them. It is its own IncomingState.
type rangeNotes struct {
	*notes
	state   pairs
	pairs   // that are committed
	pending pairs
	cursor  []byte
}

func newRangeNotes(m *notes) *rangeNotes {
	return &rangeNotes{notes: m, state: pairs{}, pairs: pairs{}}
}

func (m *rangeNotes) OpenView() (StateView, ViewInfo, error) {
	return maps.Clone(m.state), ViewInfo{m.Position(), int64(len(m.state)) * pairBytes}, nil
}

func (m *rangeNotes) OpenIncoming() (IncomingState, error) {
	m.pending = maps.Clone(m.pairs)
	return m, nil
}

func (m *rangeNotes) Commit(cursor []byte) error {
	m.pairs, m.cursor = maps.Clone(m.pending), cursor
	return nil
}

func (m *rangeNotes) Activate(at Position) error {
	m.state, m.pos = m.pairs, at
	return nil
}

func (m *rangeNotes) DiscardIncoming() error  { m.pairs, m.cursor = pairs{}, nil; return nil }
func (m *rangeNotes) Put(k, v []byte) error   { m.pending[string(k)] = string(v); return nil }
func (m *rangeNotes) Delete(k []byte) error   { delete(m.pending, string(k)); return nil }
func (m *rangeNotes) Cursor() ([]byte, error) { return m.cursor, nil }
func (m *rangeNotes) Close() error            { return nil }

// smallDisk reports the free space that a test chooses.
type smallDisk struct {
	vfs.FS
	free *uint64
}

func (d smallDisk) GetDiskUsage(string) (vfs.DiskUsage, error) {
	return vfs.DiskUsage{AvailBytes: *d.free, TotalBytes: 1 << 40}, nil
}

// transferLab has a running node as the source, and a transfer that is connected to it by pipes.
type transferLab struct {
	*transfer
	source     *Node
	from, to   *rangeNotes
	received   atomic.Int64
	breakAfter int64 // bytes that a connection carries
	freeBytes  uint64
}

// loneLeader is a cluster of one node that has applied a command.
func loneLeader(t *testing.T) (*lab, *member) {
	t.Helper()
	l := newLab(t, 1)
	lead := l.leader()
	if err := lead.Propose(inTime(t), []byte("a note")); err != nil {
		t.Fatal(err)
	}
	l.until("it is applied", func() bool { return len(lead.machine.list()) == 1 })
	return l, lead
}

func newTransferLab(t *testing.T) *transferLab {
	_, running := loneLeader(t)
	l := &transferLab{from: newRangeNotes(running.machine), to: newRangeNotes(&notes{}), breakAfter: 1 << 40, freeBytes: 1 << 40}
	l.source = &Node{cfg: running.cfg, log: running.log, ctx: t.Context(), views: views{of: map[ServerID]*view{}}}
	l.source.cfg.Machine = l.from
	t.Cleanup(l.source.wg.Wait)
	monitor := newTransferMonitor(durable.Disk{FS: smallDisk{vfs.NewMem(), &l.freeBytes}}, "data", slog.New(slog.DiscardHandler))
	l.transfer = newTransfer(l.to, monitor, bulkPause, func(context.Context, string) (net.Conn, error) {
		near, far := net.Pipe()
		l.source.wg.Go(func() { defer far.Close(); l.source.serveRanges(t.Context(), "receiver", far) })
		return counted{readAhead{near, io.LimitReader(near, l.breakAfter)}, &l.received}, nil
	})
	return l
}

// Each connection breaks, and the source then loses its view and changes keys of every kind.
func TestTransferFetchesOnlyWhatDiffersFromTheNewView(t *testing.T) {
	const count, changes = 3000, 12
	l, rng := newTransferLab(t), rand.New(rand.NewPCG(1, 2))
	l.from.state.change(rng, count, 0, 0)
	l.breakAfter = 5 * (frameBytes + 2*pairBytes)
	breaks := 0
	for ; l.attempt(t.Context(), []string{"source"}, 0, 0) != nil; breaks++ {
		if breaks > 10 {
			t.Fatalf("the transfer is at %+v", l.monitor.current())
		}
		l.close()
		l.source.wg.Wait()
		l.source.views.drop(func(*view) bool { return true })
		l.from.state.change(rng, changes/3, changes/3, changes/3)
	}
	if !maps.Equal(l.to.pairs, l.from.state) || l.receiver.HeldBytes != int64(len(l.from.state))*pairBytes {
		t.Errorf("%d pairs of %d bytes arrived, which are not the source's %d", len(l.to.pairs), l.receiver.HeldBytes, len(l.from.state))
	}
	if got := l.received.Load(); breaks < 4 || got > count*pairBytes*5/4 {
		t.Errorf("%d bytes travelled for %d, with %d interruptions", got, count*pairBytes, breaks)
	}
}

func TestTransferThatTheLogHasOutrunIsBroughtUpToDate(t *testing.T) {
	l, rng := newTransferLab(t), rand.New(rand.NewPCG(3, 4))
	l.from.state.change(rng, 1000, 0, 0)
	if err := l.attempt(t.Context(), []string{"source"}, 0, 0); err != nil {
		t.Fatal(err)
	}
	l.source.wg.Wait()
	l.from.notes = &notes{pos: Position{Index: 1000}}
	l.from.state.change(rng, 2, 2, 2)
	delete(l.from.state, slices.Max(slices.Collect(maps.Keys(l.from.state))))
	l.received.Store(0)
	if err := l.attempt(t.Context(), []string{"source"}, 1001, 0); err == nil {
		t.Error("a source that is behind supplied a snapshot")
	}
	if err := l.attempt(t.Context(), []string{"source"}, 1000, 0); err != nil || !l.reaches(1000) || !maps.Equal(l.to.pairs, l.from.state) {
		t.Errorf("the second pass ended at %+v: %v", l.receiver.Position, err)
	}
	if got := l.received.Load(); got > 100*pairBytes {
		t.Errorf("the second pass took %d bytes", got)
	}
}

// The node may have left its cluster since, by a promotion or with another token.
func TestCompleteStateOfAnEarlierProcessIsComparedAgain(t *testing.T) {
	l := newTransferLab(t)
	l.from.state["cluster"] = "former"
	if err := l.attempt(t.Context(), []string{"source"}, 0, 0); err != nil {
		t.Fatal(err)
	}
	l.close()
	l.source.wg.Wait()
	l.from.state["cluster"] = "new"
	if err := l.attempt(t.Context(), []string{"source"}, 0, 0); err != nil || l.to.pairs["cluster"] != "new" {
		t.Errorf("the state is %v: %v", l.to.pairs, err)
	}
}

func TestSourceWhoseLogOutrunsAPassIsNotAskedFirstAgain(t *testing.T) {
	l := newTransferLab(t)
	if err := l.attempt(t.Context(), []string{"witness", "store"}, 0, 0); err != nil {
		t.Fatal(err)
	}
	l.source.wg.Wait()
	l.receiver.logStart, l.from.notes = 1000, &notes{pos: Position{Index: 1000}}
	if err := l.attempt(t.Context(), []string{"witness", "store"}, 999, 0); err != nil || l.receiver.Source != "store" {
		t.Errorf("the second pass came from %q: %v", l.receiver.Source, err)
	}
}

// countedView counts the pairs that are read.
type countedView struct {
	pairs
	read int
}

func (v *countedView) Scan(from, to []byte, f func(key, value []byte) error) error {
	return v.pairs.Scan(from, to, func(key, value []byte) error { v.read++; return f(key, value) })
}

func TestRangeThatHasGrownIsSentWithoutHashingAllOfIt(t *testing.T) {
	const count = 1000
	state := &countedView{pairs: pairs{}}
	state.change(rand.New(rand.NewPCG(7, 8)), count, 0, 0)
	near, far := net.Pipe()
	defer near.Close()
	go func() { _, _ = io.Copy(io.Discard, far) }()
	s := &rangeSender{view: &view{StateView: state}, conn: near}
	if err := s.answerRange(nil, keyRange{end: []byte("z")}, newRangeHash()); err != nil || state.read < count || state.read > count+20 {
		t.Errorf("%d pairs were read to send %d: %v", state.read, count, err)
	}
}

func TestMemberThatCannotReachASourceAsksForAPushInTheEnd(t *testing.T) {
	pull := &transfer{receiver: &rangeReceiver{cursor: cursor{HeldBytes: 1}}}
	for stalled, want := range map[time.Duration]bool{2 * pushAfter: false, 2 * pushAgainAfter: true} {
		if pull.moved = time.Now().Add(-stalled); pull.needsPush() != want {
			t.Errorf("after %v, needsPush is %v", stalled, !want)
		}
	}
}

func TestTransferWaitsForDiskSpace(t *testing.T) {
	const count = 2 * commitBytes / pairBytes
	l := newTransferLab(t)
	l.from.state.change(rand.New(rand.NewPCG(5, 6)), count, 0, 0)
	for _, l.freeBytes = range []uint64{0, commitBytes} {
		err := l.attempt(t.Context(), []string{"source"}, 0, 0)
		if p, ok := l.monitor.progress(); !errors.Is(err, errNoSpace) || !ok || p.ShortBytes == 0 || len(l.to.pairs) == count {
			t.Fatalf("with %d bytes free: %+v, %v", l.freeBytes, p, err)
		}
	}
	l.freeBytes = 1 << 30
	if err := l.attempt(t.Context(), []string{"source"}, 0, 0); err != nil || !maps.Equal(l.to.pairs, l.from.state) {
		t.Fatalf("with enough space: %v", err)
	}
	if got := l.received.Load(); got > count*pairBytes*11/10 || l.monitor.current().ShortBytes != 0 {
		t.Errorf("%d bytes travelled for %d: %+v", got, count*pairBytes, l.monitor.current())
	}
}

func TestMalformedRecordsAreRefused(t *testing.T) {
	pair := func(key string) string { return string(appendField(appendField([]byte{recordPair}, []byte(key)), nil)) }
	for name, records := range map[string]string{
		"keys out of order":     pair("b") + pair("a") + "L\x00",
		"a key twice":           pair("a") + pair("a") + "L\x00",
		"an unknown record":     "?L\x00",
		"a key that is too big": pair(strings.Repeat("k", maxKeyBytes+1)) + "L\x00",
		"no end":                pair("a"),
	} {
		state, _ := newRangeNotes(&notes{}).OpenIncoming()
		r := &rangeReceiver{state: state, committed: func() error { return nil }}
		if err := r.receive("source", viewAnswer{View: "v"}, bufio.NewReader(strings.NewReader(records)), io.Discard); err == nil || r.Complete {
			t.Errorf("%s: accepted", name)
		}
	}
	backwards := rangeRequest{from: []byte("b"), ranges: []keyRange{{end: []byte("a")}}}
	if _, err := readRangeRequest(bufio.NewReader(bytes.NewReader(backwards.encode()))); err == nil {
		t.Error("a range that ends before it begins was accepted")
	}
}

// A deposed leader must not count a member that is ahead of it as having its own entries.
func TestLeaderContinuesOnlyFromAnEntryOfItsOwnLog(t *testing.T) {
	_, lead := loneLeader(t)
	at := lead.machine.Position()
	if !lead.logContinues(at.Index, at.Term) || lead.logContinues(at.Index, at.Term+1) || lead.logContinues(at.Index+1000, at.Term) {
		t.Errorf("the log at %+v is misjudged", at)
	}
}

func TestNewNodeFetchesTheWholeStreamFromAnOlderVersion(t *testing.T) {
	l, lead := loneLeader(t)
	lead.HandleStream(methodRanges, nil) // it hangs up, as at any stream that it does not know
	m := &member{machine: &notes{}, id: "new", dir: t.TempDir(), addr: freeAddress(t)}
	l.start(m) // for its port
	l.members = append(l.members, m)
	got := newRangeNotes(&notes{})
	c := Newcomer{Port: m.cfg.Port, DataDir: t.TempDir(), Machine: got, Logger: m.cfg.Logger}
	if err := c.PullCheckpoint(inTime(t), []string{lead.addr}); err != nil || !slices.Equal(got.list(), lead.machine.list()) {
		t.Errorf("%d notes arrived: %v", len(got.list()), err)
	}
}

func TestLeaderPushesToAnOlderVersion(t *testing.T) {
	l, lead := loneLeader(t)
	lead.Close()
	lead.before = func(n *Node) error { n.cfg.Machine = newRangeNotes(lead.machine); return nil }
	l.start(lead)
	l.leader()
	if err := lead.Propose(inTime(t), []byte("after the restart")); err != nil {
		t.Fatal(err)
	}
	if err := lead.TruncateLog(1); err != nil {
		t.Fatal(err)
	}
	old := &member{machine: &notes{}, id: "old", dir: t.TempDir(), addr: freeAddress(t)}
	l.start(old)
	l.members = append(l.members, old)
	old.Handle(methodSnapshotNeeded, nil)
	if err := lead.AddNonvoter(inTime(t), old.id, old.addr); err != nil {
		t.Fatal(err)
	}
	l.until("it has the state", func() bool { return slices.Equal(old.machine.list(), lead.machine.list()) })
	if _, err := old.Command(1); !errors.Is(err, ErrTruncated) {
		t.Errorf("it caught up from the log: %v", err)
	}
}
