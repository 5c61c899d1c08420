package space

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/store/broken"
	"github.com/quorumail/quorumail/store/durable"
)

// limits.min_free_disk keeps mail from filling the disk, but not other programs. A node whose disk is
// completely full cannot write its log, so it could not even delete mail. The reserve file gives it the
// room to do so. A running node releases one half of it. The other program may take that too, so the
// second half is kept for the next start.
const (
	reserveFile     = "reserve"
	maxReserveBytes = 32 << 20 // of each half
	// releaseBelowBytes is the free space below which the reserve is given up.
	releaseBelowBytes = 4 << 20
)

// ReserveConfig describes a Reserve. All fields without a default are required.
type ReserveConfig struct {
	DataDir      string
	MinFreeBytes int64
	// HalfBytes bounds each half; default 32 MiB. It must cover a flush of the state.
	HalfBytes int64
	FreeBytes func() (int64, error) // of the disk that has DataDir
	Logger    *slog.Logger
}

// Reserve keeps the reserve file.
type Reserve struct {
	cfg     ReserveConfig
	path    string
	running atomic.Bool

	mu     sync.Mutex
	held   bool // both halves are there; guarded by mu
	failed bool // the file could not be created, which is not tried again; guarded by mu
}

// OpenReserve takes over the file of an earlier start, if there is one.
func OpenReserve(cfg ReserveConfig) *Reserve {
	cfg.HalfBytes = min(cfg.MinFreeBytes/2, cmp.Or(cfg.HalfBytes, maxReserveBytes))
	cfg.Logger = cfg.Logger.With("pkg", "space")
	r := &Reserve{cfg: cfg, path: filepath.Join(cfg.DataDir, reserveFile)}
	var file syscall.Stat_t // a copy of the data directory may have the file without its blocks
	r.held = syscall.Stat(r.path, &file) == nil && file.Size > cfg.HalfBytes && file.Blocks*512 > cfg.HalfBytes
	return r
}

// Run follows the free space until ctx ends.
func (r *Reserve) Run(ctx context.Context) error {
	r.running.Store(true)
	for r.adjust(); task.Tick(ctx, task.TickInterval); {
		r.adjust()
	}
	return nil
}

// adjust gives up the reserve on a full disk, and creates it when that cannot cost any mail.
func (r *Reserve) adjust() {
	switch free, err := r.cfg.FreeBytes(); {
	case err != nil: // the replica logs it
	case free < releaseBelowBytes:
		r.release()
	case free >= r.cfg.MinFreeBytes+4*r.cfg.HalfBytes:
		r.acquire()
	}
}

func (r *Reserve) release() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.held {
		return
	}
	r.held = false
	r.cfg.Logger.Error("the disk is full; released half of the reserve file to keep running", "file", r.path, "advice", "run quorumail space")
	if err := os.Truncate(r.path, r.cfg.HalfBytes); err != nil {
		r.cfg.Logger.Error("failed to shorten the reserve file", "err", err)
	}
}

func (r *Reserve) acquire() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.held || r.failed {
		return
	}
	err := r.create()
	r.held, r.failed = err == nil, err != nil && !durable.IsNoSpace(err)
	if err != nil && !errors.Is(err, errors.ErrUnsupported) {
		r.cfg.Logger.Warn("failed to create the reserve file", "file", r.path, "err", err)
	}
}

func (r *Reserve) create() error {
	f, err := vfs.Default.Create(r.path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	if err = errors.Join(os.Chmod(r.path, 0o600), durable.Allocate(f, 2*r.cfg.HalfBytes), f.Close()); err != nil {
		return errors.Join(err, os.Remove(r.path))
	}
	return nil
}

// MakeRoomToStart releases the reserve if the disk is too full for the stores to replay their logs.
// It must come before the first write to the data directory.
func MakeRoomToStart(dataDir string, freeBytes func() (int64, error), log *slog.Logger) error {
	if free, err := freeBytes(); err != nil || free >= flushBytes || broken.On(broken.StartReserve) {
		return nil // opening the stores reports a disk that cannot be used
	}
	path := filepath.Join(dataDir, reserveFile)
	err := os.Remove(path)
	if err == nil {
		log.Error("the disk is full; released the reserve file to start", "pkg", "node", "file", path, "advice", "run quorumail space")
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
