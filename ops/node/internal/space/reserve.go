package space

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/store/durable"
)

// limits.min_free_disk keeps mail from filling the disk, but not other programs. A node whose disk is
// completely full cannot write its log, so it could not even delete mail. The reserve file gives it the
// room to do so.
const (
	reserveFile     = "reserve"
	maxReserveBytes = 32 << 20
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
	bytes  int64
	held   bool
	failed bool // the file could not be created, which is not tried again
}

func (s *Service) reserve() *reserve {
	r := &reserve{path: filepath.Join(s.cfg.DataDir, reserveFile), bytes: min(s.cfg.MinFreeBytes/2, cmp.Or(s.cfg.ReserveBytes, maxReserveBytes))}
	info, err := os.Stat(r.path)
	r.held = err == nil && info.Size() > 0
	return r
}

// adjust gives up the reserve on a full disk, and creates it when that cannot cost any mail.
func (s *Service) adjust(r *reserve) {
	free, _, err := s.cfg.DiskSpace(s.cfg.DataDir)
	switch {
	case err != nil: // the replica logs it
	case r.held && free < releaseBelowBytes:
		r.held = false
		s.cfg.Logger.Error("the disk is full; released the reserve file to keep running", "file", r.path, "advice", "run quorumail space")
		if err := releaseReserve(s.cfg.DataDir); err != nil {
			s.cfg.Logger.Error("failed to remove the reserve file", "err", err)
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
	if err = errors.Join(os.Chmod(r.path, 0o600), durable.Allocate(f, r.bytes), f.Close()); err != nil {
		return errors.Join(err, os.Remove(r.path))
	}
	return nil
}

func releaseReserve(dataDir string) error {
	if err := os.Remove(filepath.Join(dataDir, reserveFile)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// MakeRoomToStart releases the reserve if the disk is too full for the stores to replay their logs.
func MakeRoomToStart(dataDir string) error {
	if free, err := durable.FreeBytes(dataDir); err != nil || free >= flushBytes {
		return nil // opening the stores reports a disk that cannot be used
	}
	return releaseReserve(dataDir)
}
