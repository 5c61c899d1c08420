package replica

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// A backup on an off-site replica must work while the main site is unreachable, so it cannot hold
// the cluster's sweeps. It holds the deletion of the replica's own bodies instead (B8).

// localHolds are the backups that are reading this node's bodies. They end with the process, and a
// backup notices that when it renews its hold.
type localHolds struct {
	mu    sync.Mutex
	until map[[16]byte]time.Time // guarded by mu
	// view is the state at the start of the holds. It locates the tiered bodies that are swept meanwhile.
	view *state.View // guarded by mu
}

func (h *localHolds) active() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.expire()
	return len(h.until) > 0
}

// expire forgets the holds that have lapsed. h.mu is held.
func (h *localHolds) expire() {
	maps.DeleteFunc(h.until, func(_ [16]byte, until time.Time) bool { return !time.Now().Before(until) })
	if len(h.until) == 0 && h.view != nil {
		h.view.Close()
		h.view = nil
	}
}

func (h *localHolds) close() {
	h.mu.Lock()
	defer h.mu.Unlock()
	clear(h.until)
	h.expire()
}

// tieredBody returns where a body was in the object store when the holds began, or nil.
func (h *localHolds) tieredBody(id store.BodyID) *state.TieredBody {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.view == nil {
		return nil
	}
	body, _ := h.view.TieredBody(id) // the caller reports that the body is gone
	return body
}

// HoldBodies keeps this off-site replica from deleting bodies for a time. A time of 0 ends the hold.
// With renew, the error is store.ErrNotFound if the hold has lapsed.
func (r *Replica) HoldBodies(id [16]byte, keep time.Duration, renew bool) error {
	if keep > 0 && r.points.get(r.cfg.Self).Time.IsZero() {
		return store.Errorf(store.ErrUnavailable, "this replica has not finished its first copy; wait until \"quorumail status\" shows its recovery point")
	}
	h := &r.holds
	h.mu.Lock()
	defer h.mu.Unlock()
	if renew && !time.Now().Before(h.until[id]) {
		return store.Errorf(store.ErrNotFound, "the backup's hold on deleted mail has expired, so some messages may be gone")
	}
	if h.until == nil {
		h.until = map[[16]byte]time.Time{}
	}
	h.expire()
	if h.view == nil {
		h.view = r.View()
	}
	if h.until[id] = time.Now().Add(keep); keep == 0 {
		h.expire()
		task.Wake(r.deleteNow)
	}
	return nil
}

// UnavailableBodies lists up to limit live bodies that this off-site replica neither holds nor can
// fetch now. While the main site is unreachable, they include those of the last messages after the
// recovery point.
func (r *Replica) UnavailableBodies(ctx context.Context, limit int) ([]store.BodyID, error) {
	return r.unavailable(ctx, func(v *state.View) ([]store.BodyID, error) { return r.absent(v, limit) })
}

// UnavailableAmong is UnavailableBodies for the given bodies only. It does not walk the others.
func (r *Replica) UnavailableAmong(ctx context.Context, ids iter.Seq[store.BodyID], limit int) ([]store.BodyID, error) {
	return r.unavailable(ctx, func(v *state.View) (absent []store.BodyID, err error) {
		for id := range ids {
			lacks, err := r.lacksLocalBody(v, id)
			if err = cmp.Or(err, ctx.Err()); err != nil {
				return nil, err
			}
			if lacks {
				absent = append(absent, id)
			}
			if len(absent) == limit {
				break
			}
		}
		return absent, nil
	})
}

// lacksLocalBody reports whether a body is live, is not tiered, and is not in this node's store.
func (r *Replica) lacksLocalBody(v *state.View, id store.BodyID) (bool, error) {
	has, err := r.cfg.Blobs.Has(id)
	if err != nil || has {
		return false, err
	}
	if _, err = v.LocalBodyEmail(id); errors.Is(err, store.ErrNotFound) {
		return false, nil
	}
	return err == nil, err
}

// unavailable returns those of the absent bodies that the main site cannot supply now.
func (r *Replica) unavailable(ctx context.Context, listAbsent func(*state.View) ([]store.BodyID, error)) ([]store.BodyID, error) {
	v := r.View()
	absent, err := listAbsent(v)
	v.Close()
	if err != nil || len(absent) == 0 || !r.reachesMainSite(ctx) {
		return absent, err
	}
	v = r.View()
	defer v.Close()
	return slices.DeleteFunc(absent, func(id store.BodyID) bool { return !r.lostOnStores(v, id) }), nil
}

func (r *Replica) reachesMainSite(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, pollTimeout)
	defer cancel()
	var reached atomic.Bool
	var calls sync.WaitGroup
	for _, peer := range r.peersWithRole(store.RoleStore) {
		calls.Go(func() {
			if _, err := r.cfg.Peers.Call(ctx, peer, methodRecoveryPoint, []byte(r.cfg.Self)); err == nil {
				reached.Store(true)
				cancel()
			}
		})
	}
	calls.Wait()
	return reached.Load()
}
