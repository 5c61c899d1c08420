package replica

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/store"
)

// reclaimTieredEvery bounds how often the space of tiered bodies is reclaimed. A large move frees
// the bodies of a segment bit by bit, and each reclaim reads that segment's index again.
const reclaimTieredEvery = time.Minute

// tieredCopies are this node's copies of bodies that have moved to the object store.
type tieredCopies struct {
	wake chan struct{}

	mu  sync.Mutex
	ids []store.BodyID // guarded by mu

	// deleting is held from the look at the state to the deletion. A recall waits for it, and so never
	// vouches for a copy that is about to be deleted.
	deleting sync.Mutex
}

// add remembers up to maxDeletes bodies. reconcile finds the others.
func (t *tieredCopies) add(ids []store.BodyID) {
	if len(ids) == 0 {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.ids = append(t.ids, ids[:min(len(ids), maxDeletes-len(t.ids))]...)
	task.Wake(t.wake)
}

func (t *tieredCopies) takeAll() (ids []store.BodyID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	ids, t.ids = t.ids, nil
	return ids
}

// freeTieredLoop deletes the copies of tiered bodies, and then has their space reclaimed.
func (r *Replica) freeTieredLoop(ctx context.Context) error {
	var reclaim <-chan time.Time
	var reclaimed time.Time
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-reclaim:
			reclaim, reclaimed = nil, time.Now()
			r.hurry.request(0)
		case <-r.tiered.wake:
			ids := r.tiered.takeAll()
			if err := r.freeTiered(ctx, ids); err != nil {
				r.cfg.Logger.Debug("failed to delete the local copies of tiered bodies; will retry", "err", err)
				r.tiered.add(ids)
			} else if reclaim == nil {
				reclaim = time.After(max(r.cfg.Intervals.Reclaim, time.Until(reclaimed.Add(reclaimTieredEvery))))
			}
			task.Sleep(ctx, r.cfg.Intervals.Reclaim) // each round syncs the state
		}
	}
}

func (r *Replica) freeTiered(ctx context.Context, ids []store.BodyID) error {
	if len(ids) == 0 {
		return nil
	}
	if err := r.SyncState(ctx); err != nil {
		return err
	}
	for page := range slices.Chunk(ids, fetchBatch) {
		if err := r.deleteTiered(page); err != nil {
			return err
		}
	}
	return nil
}

// SyncState makes this node's state current and durable. Afterwards the node, even if it alone
// survives, does not refer to any place that a body had left before the call (T2, T5). It fails while
// a backup is reading this replica.
func (r *Replica) SyncState(ctx context.Context) error {
	// A node that replays its log would otherwise act on a move that was undone long ago.
	if err := r.ReadBarrier(ctx); err != nil {
		return err
	}
	if r.holds.active() {
		return store.Errorf(store.ErrUnavailable, "a backup is running on this node")
	}
	return r.cfg.Machine.Persist()
}

func (r *Replica) deleteTiered(ids []store.BodyID) error {
	r.tiered.deleting.Lock()
	defer r.tiered.deleting.Unlock()
	v := r.View()
	defer v.Close()
	if t, err := v.Tier(); err != nil || t.Target.GetRecalling() {
		return err
	}
	for _, id := range ids {
		// A body that was swept meanwhile can go as well. If its pack is damaged, this may be its last copy.
		body, err := v.TieredBody(id)
		if errors.Is(err, store.ErrNotFound) || body != nil && !body.Object.Damaged {
			err = r.cfg.Blobs.Delete(id)
		}
		if err != nil {
			return fmt.Errorf("delete body %v: %w", id, err)
		}
	}
	return nil
}

// Holds reports whether this node's store has a body. Once this node has applied that tiering is off,
// it keeps a body that it holds.
func (r *Replica) Holds(id store.BodyID) (bool, error) {
	r.tiered.deleting.Lock()
	defer r.tiered.deleting.Unlock()
	return r.cfg.Blobs.Has(id)
}

// StoreRecalled stores a body that returns from the object store. It is durable after SyncBodies.
func (r *Replica) StoreRecalled(ctx context.Context, id store.BodyID, encoded io.Reader, sizeBytes int64) error {
	// Old mail must not take the room that the node needs to accept new mail.
	if err := r.roomFor(sizeBytes + 2*r.cfg.MinFreeBytes); err != nil {
		return store.Errorf(store.ErrNoSpace, "the disk has no room for more mail from the object store")
	}
	epoch, err := r.currentEpoch()
	if err != nil {
		return err
	}
	return r.cfg.Blobs.Put(ctx, id, epoch, encoded, sizeBytes, false)
}

// SyncBodies makes this node's bodies durable, and returns the mark of the disk that has them.
func (r *Replica) SyncBodies() (dataIncarnation [16]byte, err error) {
	return r.cfg.DataIncarnation, r.cfg.Blobs.Sync()
}
