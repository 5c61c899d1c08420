package space

import (
	"context"
	"sync"
	"time"

	"github.com/quorumail/quorumail/internal/task"
)

const (
	truncateInterval = 15 * time.Second
	// truncateRetry is the wait after a truncation, unless the log has begun a new file. Each attempt
	// writes a snapshot, and frees nothing while the kept entries reach into an old file.
	truncateRetry = 10 * time.Minute
)

// Run keeps the history, and truncates the Raft log while its disk is low. The replica
// frees the bodies by itself.
func (s *Service) Run(ctx context.Context) error {
	var jobs sync.WaitGroup
	jobs.Go(func() { s.keepHistory(ctx) })
	var last truncation
	for task.Tick(ctx, truncateInterval) {
		s.truncateIfLow(ctx, &last, time.Now())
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
