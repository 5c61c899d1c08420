package replica

import (
	"context"
	"fmt"
	"math"
	"sync"
	"time"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/broken"
	"github.com/quorumail/quorumail/store/storepb"
)

const (
	// A node that has stopped accepting mail needs a margin above MinFreeBytes to start again, so that
	// it does not flap. The margin is a tenth of MinFreeBytes, and at most maxResumeMargin.
	maxResumeMargin = 32 << 20
	// resumeAfter ends the need for the margin, which a small disk may never reach, once the free
	// space has stayed at or above MinFreeBytes for that long.
	resumeAfter = 20 * time.Second
)

// diskGate decides whether the disk has room for new mail.
type diskGate struct {
	minFree int64

	mu        sync.Mutex
	low       bool      // guarded by mu
	lastBelow time.Time // when the free space was last seen below minFree; guarded by mu
}

// observe takes a measurement. The error is store.ErrNoSpace if the node must not accept mail.
func (g *diskGate) observe(free int64, now time.Time) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	switch {
	case free < g.minFree:
		g.low, g.lastBelow = true, now
	case free >= g.resumeBytes() || now.Sub(g.lastBelow) >= resumeAfter:
		g.low = false
	}
	if !g.low {
		return nil
	}
	return noSpaceForMail(free, g.resumeBytes())
}

func (g *diskGate) resumeBytes() int64 { return g.minFree + min(g.minFree/10, maxResumeMargin) }

// noSpaceForMail rounds the free space down and the threshold up, so that they never look equal.
func noSpaceForMail(free, threshold int64) error {
	return fmt.Errorf("%d MiB free, %d MiB needed to accept mail: %w", free>>20, (threshold+1<<20-1)>>20, store.ErrNoSpace)
}

// DiskThreshold returns the free space that this node needs now to accept mail, and whether it has
// less. The threshold is MinFreeBytes, plus a margin while the node is refusing mail.
func (r *Replica) DiskThreshold() (bytes int64, low bool) {
	g := &r.disk
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.low {
		return g.resumeBytes(), true
	}
	return g.minFree, false
}

// checkDisk measures the free space for the readiness loop.
func (r *Replica) checkDisk() error {
	if r.cfg.FreeBytes == nil {
		return nil
	}
	free, err := r.cfg.FreeBytes()
	if err != nil {
		r.cfg.Logger.Error("failed to determine the free disk space", "err", err)
		return nil // not a reason to refuse mail
	}
	return r.disk.observe(free, r.cfg.Now())
}

// checkGrowth is the one guard between all commands and a low disk. Bodies have theirs in NewBody.
func (r *Replica) checkGrowth(ctx context.Context, c *storepb.Command) error {
	if urgent(c) || broken.On(broken.DiskGuard) {
		return nil
	}
	_, low := r.freeSpace()
	if low == nil {
		return nil
	}
	v := r.View()
	defer v.Close()
	if grows, err := v.Grows(c, store.IsEssential(ctx)); err != nil || !grows {
		return err
	}
	return low
}

// bodyFreeBytes measures the disk that takes bodies and spools. A disk that is not watched is unlimited.
func (r *Replica) bodyFreeBytes() (int64, error) {
	switch {
	case r.cfg.BodyFreeBytes != nil:
		return r.cfg.BodyFreeBytes()
	case r.cfg.FreeBytes != nil:
		return r.cfg.FreeBytes()
	}
	return math.MaxInt64, nil
}
