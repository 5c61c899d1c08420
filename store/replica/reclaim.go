package replica

import (
	"context"
	"errors"
	"fmt"
	"math"
	"sync"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
)

// Garbage collection normally takes up to 21 minutes: sweepGrace, Intervals.Sweep and
// Intervals.Compact. After a purge, while the disk is low, and on request, each node hurries. It
// proposes the same sweep command with a shorter grace period, so Apply still checks the references
// and the holds of backups (B7, B8), and then it compacts at once.

const (
	// urgentGrace replaces sweepGrace in a hurry. It spans two ticks, so a session that looked up a
	// message just before it lost its last reference still has at least one tick to open the body.
	urgentGrace = 12 * time.Second
	// reclaimCopyBytes bounds the copying between two sweeps.
	reclaimCopyBytes = 256 << 20
	// reclaimSpareBytes is the free space that compaction leaves for the log and the state, which
	// cannot survive a full disk.
	reclaimSpareBytes = 8 << 20
	// reclaimRetryRounds is how many rounds pass before a node with a low disk compacts again although
	// nothing was deleted.
	reclaimRetryRounds = 10
)

// reclaimer is a body store that can free space more thoroughly than by Compact.
type reclaimer interface {
	Reclaim(context.Context, blob.ReclaimLimits) (blob.Reclaimed, error)
}

// Obstacles are the reasons why space that could be freed is not free yet.
type Obstacles struct {
	NoQuorum   bool // sweeps are commands
	Backup     bool // a running backup holds sweeps
	OldFormat  bool // before store.FormatUndelete, unreferenced bodies are kept for the undelete window
	Grace      bool // bodies lost their last reference less than urgentGrace ago
	Compacting bool // there is more to copy
	NoRoom     bool // the disk has no room for the copies that compaction makes
	Readers    bool // a client is reading from a segment with deleted bodies
}

// brief reports whether waiting a few seconds will help.
func (o Obstacles) brief() bool { return o.Grace || o.Compacting || o.Readers }

// hurry is the request to free the bodies that were unreferenced at some moment.
type hurry struct {
	mu       sync.Mutex
	before   uint64 // tombstones before this tick are urgent; guarded by mu
	requests uint64 // counts the calls of request; guarded by mu
}

func (h *hurry) request(tick uint64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.before = max(h.before, tick+1)
	h.requests++
}

func (h *hurry) current() (before, requests uint64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.before, h.requests
}

// FreeSpace drops the bodies that nothing refers to now, and frees their space on this node. It never
// drops mail that can be undeleted. It returns when that is done, when waiting would not help, or
// when ctx ends. The rest follows in the background as soon as it can.
func (r *Replica) FreeSpace(ctx context.Context) (Obstacles, error) {
	noQuorum := r.ReadBarrier(ctx) != nil // what is deleted here already can be compacted all the same
	now, err := r.replicatedTime()
	if err != nil {
		return Obstacles{}, err
	}
	r.hurry.request(now)
	if err := r.reconcileIfQuick(ctx); err != nil {
		return Obstacles{}, err
	}
	last := Obstacles{Compacting: true}
	for {
		o, err := r.reclaimRound(ctx, now+1, func() bool { return true })
		if ctx.Err() != nil {
			return last, nil
		}
		o.NoQuorum = o.NoQuorum || noQuorum
		if last = o; err != nil || !o.brief() || !task.Sleep(ctx, r.cfg.Intervals.Reclaim/2) {
			return o, err
		}
	}
}

// reconcileIfQuick finds the bodies that no command has named. On a large store that would delay the
// freeing of deleted mail, so it is left to the hourly job.
func (r *Replica) reconcileIfQuick(ctx context.Context) error {
	if r.isLarge() {
		return nil
	}
	return r.reconcile(ctx)
}

// reclaimLoop hurries garbage collection when there is a reason.
func (r *Replica) reclaimLoop(ctx context.Context) error {
	var job reclaimJob
	for task.Tick(ctx, r.cfg.Intervals.Reclaim) {
		if err := job.step(ctx, r); err != nil && ctx.Err() == nil {
			r.cfg.Logger.Warn("failed to free disk space", "err", err)
			task.Sleep(ctx, reclaimRetryRounds*r.cfg.Intervals.Reclaim)
		}
	}
	return nil
}

// reclaimJob is what reclaimLoop remembers between rounds.
type reclaimJob struct {
	served  uint64 // the count of requests that are done
	deletes int64  // the store's count of deletions at the last compaction
	idle    int    // rounds since the last compaction
	again   bool   // the last compaction left work that can be done soon
	wasLow  bool
}

func (j *reclaimJob) step(ctx context.Context, r *Replica) error {
	before, requests := r.hurry.current()
	_, low := r.DiskThreshold()
	becameLow := low && !j.wasLow
	if j.wasLow = low; !low && requests == j.served && !j.again {
		return nil
	}
	if low {
		before = math.MaxUint64
	}
	if becameLow {
		if err := r.reconcileIfQuick(ctx); err != nil {
			return err
		}
	}
	o, err := r.reclaimRound(ctx, before, func() bool {
		deletes := r.cfg.Blobs.Stats().Deletes
		if j.idle++; !becameLow && !j.again && deletes == j.deletes && j.idle < reclaimRetryRounds {
			return false
		}
		j.deletes, j.idle = deletes, 0
		return true
	})
	j.again = o.Compacting || o.Readers
	if err == nil && !o.Grace && !o.Backup && !o.NoQuorum {
		j.served = requests
	}
	return err
}

// reclaimRound sweeps the tombstones before a tick, deletes their bodies here, and compacts if that is
// worthwhile.
func (r *Replica) reclaimRound(ctx context.Context, before uint64, worthwhile func() bool) (Obstacles, error) {
	o, err := r.sweepUrgently(ctx, before)
	if err != nil {
		return o, err
	}
	// On a full disk the tombstones may not fit until compaction has made room.
	if err := r.deleteSwept(); errors.Is(err, blob.ErrNoSpace) {
		o.NoRoom = true
	} else if err != nil {
		return o, err
	}
	if !worthwhile() {
		return o, nil
	}
	bodies, ok := r.cfg.Blobs.(reclaimer)
	if !ok {
		return o, r.compact(ctx)
	}
	left, err := bodies.Reclaim(ctx, blob.ReclaimLimits{CopyBytes: reclaimCopyBytes, Room: r.roomToCompact})
	o.Compacting, o.Readers, o.NoRoom = left.More, left.InUse, o.NoRoom || left.NoRoom
	if errors.Is(err, blob.ErrNoSpace) {
		o.NoRoom, err = true, nil
	}
	return o, err
}

func (r *Replica) roomToCompact() int64 {
	free, err := r.bodyFreeBytes()
	if err != nil {
		return 0 // the readiness loop logs it
	}
	return free - reclaimSpareBytes
}

// sweepUrgently runs on any node, because only the node itself knows that its disk is low. Sweeps
// that several nodes propose for the same emails do no harm.
func (r *Replica) sweepUrgently(ctx context.Context, before uint64) (o Obstacles, err error) {
	waiting, held, err := r.sweepable(before)
	o.OldFormat = waiting && r.commandVersion() < store.FormatUndelete
	o.Backup = waiting && held
	if err != nil {
		return o, err
	}
	if waiting && !o.OldFormat && !o.Backup {
		err = r.sweepBefore(ctx, before, urgentGrace)
		if o.NoQuorum = errors.Is(err, store.ErrUnavailable) || errors.Is(err, store.ErrUnknownOutcome); o.NoQuorum {
			return o, nil
		}
		if err != nil {
			return o, err
		}
		if o.Grace, _, err = r.sweepable(before); err != nil {
			return o, err
		}
	}
	// A view can show another node's sweep a moment before onApplied has listed its bodies.
	if err := r.ReadBarrier(ctx); err != nil {
		o.NoQuorum, o.Grace = true, false
	}
	return o, nil
}

// sweepable reports whether there are tombstones before a tick, apart from uploads that are still
// valid, and whether a backup holds sweeps.
func (r *Replica) sweepable(before uint64) (waiting, held bool, err error) {
	v := r.View()
	defer v.Close()
	c, err := v.Cluster()
	if err != nil {
		return false, false, fmt.Errorf("read the cluster's record: %w", err)
	}
	emails, err := v.Tombstones(min(before, c.TicksMs+1), 1)
	if err != nil {
		return false, false, fmt.Errorf("list what can be swept: %w", err)
	}
	held, err = v.SweepsHeld()
	return len(emails) > 0, held, err
}

// purged is called where commands are applied, after mail was deleted permanently.
func (r *Replica) purged() {
	now, err := r.replicatedTime()
	if err != nil {
		r.cfg.Logger.Warn("failed to schedule the collection of purged mail", "err", err)
		return
	}
	r.hurry.request(now)
}
