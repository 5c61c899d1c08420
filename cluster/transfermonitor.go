package cluster

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"path/filepath"
	"sync"
	"time"

	"github.com/quorumail/quorumail/internal/progress"
	"github.com/quorumail/quorumail/store/durable"
)

const (
	// transferFile, in the directory of the log, holds a transferRecord.
	transferFile = "transfer.json"
	// The record is saved, and the progress is logged, at these intervals.
	transferSaveInterval = 2 * time.Second
	transferLogInterval  = 30 * time.Second
	// A transfer leaves free disk space for the store's own flushes: twice the size of the state,
	// within these bounds.
	minTransferReserve = 1 << 20
	maxTransferReserve = 128 << 20
)

// SnapshotProgress says how many bytes of a snapshot have arrived, before compression.
type SnapshotProgress struct {
	progress.Report
	// ShortBytes is how much more free disk space the transfer needs. It waits until it has that.
	ShortBytes int64 `json:"short_bytes,omitempty"`
}

// SnapshotProgress returns the progress of the snapshot that this node is loading, if there is one.
func (n *Node) SnapshotProgress() (SnapshotProgress, bool) { return n.pull.monitor.progress() }

// ReadSnapshotProgress is Node.SnapshotProgress for a joining node, which answers no calls yet.
func ReadSnapshotProgress(dataDir string) (SnapshotProgress, bool) {
	r := newTransferMonitor(durable.OS, dataDir, nil).record
	return r.SnapshotProgress, r.Done > 0 || r.ShortBytes > 0
}

// transferRecord exists from the start of a transfer until the node has caught up with the log. It
// tells the next process that there may be an incoming state. The cursor of that state decides
// where the transfer continues.
type transferRecord struct {
	SnapshotProgress
	// Index is that of the snapshot, or a lower bound while that is not known. It is 0 without a transfer.
	Index uint64 `json:"index"`
	Long  bool   `json:"long"` // see longTransfer
}

// transferMonitor publishes the progress of a transfer, and stops it before the disk is full.
type transferMonitor struct {
	disk  durable.Disk
	path  string
	log   *slog.Logger
	meter progress.Meter

	// These belong to the goroutine of the transfer.
	began, saved, logged time.Time
	needBytes            int64 // of free disk space

	mu     sync.Mutex
	record transferRecord // guarded by mu
}

// newTransferMonitor reads the record of an earlier process.
func newTransferMonitor(disk durable.Disk, dataDir string, log *slog.Logger) *transferMonitor {
	m := &transferMonitor{disk: disk, path: filepath.Join(dataDir, raftFolder, transferFile), log: log, needBytes: minTransferReserve}
	if raw, err := disk.ReadFile(m.path, maxLineBytes); err == nil {
		_ = json.Unmarshal(raw, &m.record) // a damaged record only means that the log is not kept
		m.record.Index = max(m.record.Index, 1)
	}
	return m
}

// change applies f to the record, and returns the result.
func (m *transferMonitor) change(f func(*transferRecord)) transferRecord {
	m.mu.Lock()
	defer m.mu.Unlock()
	f(&m.record)
	return m.record
}

func (m *transferMonitor) current() transferRecord { return m.change(func(*transferRecord) {}) }

func (m *transferMonitor) setIndex(index uint64) {
	m.change(func(r *transferRecord) { r.Index = index })
}

func (m *transferMonitor) progress() (SnapshotProgress, bool) {
	report, running := m.meter.Report()
	return SnapshotProgress{report, m.current().ShortBytes}, running
}

// begin comes before the incoming state is opened, which writes to the disk.
func (m *transferMonitor) begin() error {
	if m.began.IsZero() {
		m.began, m.logged = time.Now(), time.Now()
	}
	r := m.current()
	m.meter.Set(r.Done, r.Total)
	if err := m.disk.MkdirAll(filepath.Dir(m.path), 0o700); err != nil {
		return err
	}
	return errors.Join(m.checkSpace(), m.save())
}

// update is told of each commit. It fails if the rest of the snapshot would not fit on the disk.
func (m *transferMonitor) update(c cursor) error {
	if c.Complete {
		c.TotalBytes = c.HeldBytes
	}
	m.meter.Set(c.HeldBytes, c.TotalBytes)
	report, _ := m.meter.Report()
	m.change(func(r *transferRecord) {
		r.Report, r.Long = report, r.Long || time.Since(m.began) >= longTransfer
	})
	if time.Since(m.logged) >= transferLogInterval {
		m.logged = time.Now()
		m.log.Info("loading a snapshot", "pkg", "cluster", "done_bytes", report.Done, "total_bytes", report.Total, "time_left", report.Left)
	}
	m.needBytes = spaceNeeded(c)
	if err := m.checkSpace(); err != nil || time.Since(m.saved) >= transferSaveInterval {
		return errors.Join(err, m.save())
	}
	return nil
}

// spaceNeeded estimates the free disk space that the rest of a transfer needs. It counts only half
// of the source's files, which also hold overwritten data: a wrong refusal would keep a voter out
// of the quorum, while a transfer that stops later loses nothing.
func spaceNeeded(c cursor) int64 {
	if c.Complete {
		return 0
	}
	size := max(c.TotalBytes, c.HeldBytes, 1)
	rest := float64(size-c.HeldBytes) / float64(size) * float64(min(c.DiskBytes, size)) / 2
	return int64(rest) + min(max(2*size, minTransferReserve), maxTransferReserve)
}

var errNoSpace = errors.New("not enough disk space for a snapshot")

func (m *transferMonitor) checkSpace() error {
	free, err := m.disk.FreeBytes(filepath.Dir(m.path))
	short := int64(0)
	if err == nil && free < uint64(m.needBytes) {
		short = m.needBytes - int64(free)
	}
	if m.change(func(r *transferRecord) { r.ShortBytes = short }); short == 0 {
		return nil
	}
	return fmt.Errorf("%w: at least %d MiB needed, %d MiB free; the transfer continues where it stopped once there is room",
		errNoSpace, (m.needBytes+1<<20-1)>>20, free>>20)
}

func (m *transferMonitor) save() error {
	raw, err := json.Marshal(m.current())
	if err != nil {
		return err
	}
	m.saved = time.Now()
	return m.disk.WriteFile(m.path, raw, 0o600)
}

// end is called when no transfer runs any longer. The record stays until discard.
func (m *transferMonitor) end() {
	m.meter.Stop()
	m.began, m.needBytes = time.Time{}, minTransferReserve
}

// installed is called when the incoming state is in use.
func (m *transferMonitor) installed() error {
	m.change(func(r *transferRecord) { r.SnapshotProgress = SnapshotProgress{} })
	return m.save()
}

// discard deletes what is left of a transfer, and then its record.
func (m *transferMonitor) discard(machine RangeMachine) error {
	if err := machine.DiscardIncoming(); err != nil {
		return err
	}
	if err := m.disk.Remove(m.path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	m.change(func(r *transferRecord) { *r = transferRecord{} })
	return nil
}
