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
	"syscall"
	"time"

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

	reserveInterval  = task.TickInterval
	truncateInterval = 15 * time.Second
	// truncateRetry is the wait after a truncation, unless the log has begun a new file. Each attempt
	// writes a snapshot, and frees nothing while the kept entries reach into an old file.
	truncateRetry = 10 * time.Minute
)

// Run keeps the reserve and the history, and truncates the Raft log while its disk is low. The replica
// frees the bodies by itself.
func (s *Service) Run(ctx context.Context) error {
	var jobs sync.WaitGroup
	jobs.Go(func() { s.keepHistory(ctx) })
	jobs.Go(func() {
		var last truncation
		for task.Tick(ctx, truncateInterval) {
			s.truncateIfLow(ctx, &last, time.Now())
		}
	})
	r := s.reserve()
	for task.Tick(ctx, reserveInterval) {
		s.adjust(r)
	}
	jobs.Wait()
	return nil
}

// truncation describes the last automatic truncation of the Raft log.
type truncation struct {
	at        time.Time
	leftBytes int64 // of old log files
}

func (s *Service) truncateIfLow(ctx context.Context, last *truncation, now time.Time) {
	if data, _, _ := s.Disks(); !data.Full {
		return
	}
	if now.Sub(last.at) < truncateRetry && s.oldLogBytes() <= last.leftBytes {
		return
	}
	obstacle, err := s.truncateLog(ctx)
	if obstacle == "" {
		*last = truncation{now, s.oldLogBytes()}
	}
	if err != nil && ctx.Err() == nil {
		s.cfg.Logger.Warn("failed to truncate the Raft log on a low disk", "err", err)
	}
}

// reserve is the state of the reserve file.
type reserve struct {
	path   string
	bytes  int64 // of each half
	held   bool  // both halves are there
	failed bool  // the file could not be created, which is not tried again
}

func (s *Service) reserve() *reserve {
	r := &reserve{path: filepath.Join(s.cfg.DataDir, reserveFile), bytes: min(s.cfg.MinFreeBytes/2, cmp.Or(s.cfg.ReserveBytes, maxReserveBytes))}
	var file syscall.Stat_t // a copy of the data directory may have the file without its blocks
	r.held = syscall.Stat(r.path, &file) == nil && file.Size > r.bytes && file.Blocks*512 > r.bytes
	return r
}

// adjust gives up the reserve on a full disk, and creates it when that cannot cost any mail.
func (s *Service) adjust(r *reserve) {
	free, _, err := s.cfg.DiskSpace(s.cfg.DataDir)
	switch {
	case err != nil: // the replica logs it
	case r.held && free < releaseBelowBytes:
		r.held = false
		s.cfg.Logger.Error("the disk is full; released half of the reserve file to keep running", "file", r.path, "advice", "run quorumail space")
		if err := os.Truncate(r.path, r.bytes); err != nil {
			s.cfg.Logger.Error("failed to shorten the reserve file", "err", err)
		}
	case !r.held && !r.failed && int64(free) >= s.cfg.MinFreeBytes+4*r.bytes:
		err := r.create()
		r.held, r.failed = err == nil, err != nil
		if err != nil && !errors.Is(err, errors.ErrUnsupported) {
			s.cfg.Logger.Warn("failed to create the reserve file", "file", r.path, "err", err)
		}
	}
}

func (r *reserve) create() error {
	f, err := vfs.Default.Create(r.path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	if err = errors.Join(os.Chmod(r.path, 0o600), durable.Allocate(f, 2*r.bytes), f.Close()); err != nil {
		return errors.Join(err, os.Remove(r.path))
	}
	return nil
}

// MakeRoomToStart releases the reserve if the disk is too full for the stores to replay their logs.
// It must come before the first write to the data directory.
func MakeRoomToStart(dataDir string, log *slog.Logger) error {
	if free, err := durable.FreeBytes(dataDir); err != nil || free >= flushBytes || broken.On(broken.StartReserve) {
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
