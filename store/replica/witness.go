package replica

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// dropPauseFactor keeps the walks over a witness's bodies, which are many during an outage, to a
// small share of its time.
const dropPauseFactor = 20

// keepWitnessBodies is one round of a witness's repair loop.
func (r *Replica) keepWitnessBodies(ctx context.Context) error {
	return errors.Join(r.reportDisk(ctx), r.dropSettled(ctx), r.fetchForWitness(ctx))
}

// reportDisk tells the cluster when this witness's disk becomes low, and when it recovers.
func (r *Replica) reportDisk(ctx context.Context) error {
	index := r.cfg.Machine.Position().GetIndex()
	_, low := r.DiskThreshold()
	if self := r.self(); self == nil || self.DiskLow == low {
		return nil
	}
	return r.reportBodies(ctx, &storepb.ReportBodies{Index: index, DiskLow: low})
}

// noteWitnessDisks follows the witnesses' reports. It runs where commands are applied.
func (r *Replica) noteWitnessDisks(v *state.View) {
	servers, err := v.Servers()
	if err != nil {
		r.cfg.Logger.Error("failed to read the records of the nodes", "err", err)
		return
	}
	r.witnessLow.Store(slices.ContainsFunc(servers, (*storepb.Server).GetDiskLow))
}

// dropSettled deletes the bodies that the store nodes hold durably (W1), and frees their space.
func (r *Replica) dropSettled(ctx context.Context) error {
	began := time.Now()
	if began.Before(r.upkeep.nextDrop) {
		return nil
	}
	defer func() {
		r.upkeep.nextDrop = time.Now().Add(max(r.cfg.Intervals.Settle, min(dropPauseFactor*time.Since(began), time.Minute)))
	}()
	var page []store.BodyID
	deletes := r.cfg.Blobs.Stats().Deletes
	err := r.cfg.Blobs.Each(func(id store.BodyID, _ uint64, _ int64) error {
		if page = append(page, id); len(page) < fetchBatch {
			return ctx.Err()
		}
		defer func() { page = page[:0] }()
		return r.dropIfSettled(page)
	})
	if err == nil {
		err = r.dropIfSettled(page)
	}
	if err != nil && !errors.Is(err, blob.ErrNoSpace) { // on a full disk, reclaimLoop makes room first
		return fmt.Errorf("drop settled bodies: %w", err)
	}
	if r.cfg.Blobs.Stats().Deletes == deletes {
		return nil
	}
	return r.compactIfRoom(ctx)
}

func (r *Replica) dropIfSettled(ids []store.BodyID) error {
	return r.withPlacement(func(v *state.View, p *state.Placement) error {
		if p.Role(r.cfg.Self) != store.RoleWitness {
			return nil
		}
		for _, id := range ids {
			email, err := v.BodyEmail(id)
			if errors.Is(err, store.ErrNotFound) {
				continue // its command may still come; reconcile collects orphans (B7)
			}
			if err != nil {
				return err
			}
			drop, err := p.WitnessMayDrop(id, email)
			if err == nil && drop {
				err = r.cfg.Blobs.Delete(id)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// fetchForWitness fetches the bodies that this witness must hold and lacks, because it got a
// snapshot, missed an upload or has a corrupt copy.
func (r *Replica) fetchForWitness(ctx context.Context) error {
	generation, snapshot := r.cfg.Machine.Generation(), r.cfg.Machine.NeedsAllBodies()
	suspected := len(r.suspects.takeAll()) > 0
	if r.upkeep.recheck.Swap(false) || suspected || snapshot {
		r.upkeep.checked.Store(0)
	}
	var failed failures
	for from := r.upkeep.checked.Load(); ; {
		ids, next, err := r.absentOnWitness(from, fetchBatch)
		if err != nil {
			return err
		}
		if len(ids) > 0 && failed.noteBatch(ctx, r.bring(ctx, ids, false)) {
			break
		}
		if from = next; failed.n == 0 {
			r.upkeep.checked.Store(next)
		}
		if len(ids) < fetchBatch {
			break
		}
	}
	if err := failed.err(); err != nil || !snapshot {
		return err
	}
	return r.cfg.Machine.ClearNeedsAllBodies(generation)
}

// absentOnWitness lists up to limit bodies that this witness must hold and lacks, from an email id
// on, and returns the id at which to go on.
func (r *Replica) absentOnWitness(from uint64, limit int) (ids []store.BodyID, next uint64, err error) {
	err = r.withPlacement(func(_ *state.View, p *state.Placement) error {
		next = p.NextEmail()
		return p.EachWitnessBody(r.cfg.Self, from, func(id store.BodyID, email store.EmailID) error {
			if len(ids) == limit {
				next = uint64(email)
				return errEnough
			}
			has, err := r.cfg.Blobs.Has(id)
			if err == nil && !has {
				ids = append(ids, id)
			}
			return err
		})
	})
	if err != nil && !errors.Is(err, errEnough) {
		return nil, 0, fmt.Errorf("look for absent bodies: %w", err)
	}
	return ids, next, nil
}

// lackingOnWitness is lacking for a witness. It also lists the absent bodies that no store node has,
// because a body counts as lost only when every member names it.
func (r *Replica) lackingOnWitness() ([]store.BodyID, error) {
	ids, _, err := r.absentOnWitness(0, maxMissing)
	if err != nil {
		return nil, err
	}
	r.upkeep.recheck.Store(true)
	err = r.withPlacement(func(_ *state.View, p *state.Placement) error {
		lost, err := p.OnNoStoreNode(maxNamed)
		for _, id := range lost {
			has, err := r.cfg.Blobs.Has(id)
			if err != nil {
				return err
			}
			if !has && !slices.Contains(ids, id) {
				ids = append(ids, id)
			}
		}
		return err
	})
	return ids, err
}

// stillNeededOnWitness leaves out the bodies that have been settled meanwhile.
func (r *Replica) stillNeededOnWitness(ids []store.BodyID) (needed []store.BodyID, err error) {
	err = r.withPlacement(func(v *state.View, p *state.Placement) error {
		for _, id := range ids {
			email, err := v.LocalBodyEmail(id)
			if errors.Is(err, store.ErrNotFound) {
				continue
			}
			if err != nil {
				return err
			}
			lacking, of, err := p.StoresLacking(id)
			if err != nil {
				return err
			}
			if uint64(email) >= p.SettledBelow() || lacking == of {
				needed = append(needed, id)
			}
		}
		return nil
	})
	return needed, err
}
