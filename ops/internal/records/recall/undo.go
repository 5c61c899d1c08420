package recall

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// ExpireInterval is how often the leader should call Expire.
const ExpireInterval = 10 * time.Minute

const maxListedRecalls = 200

// mayUndo reports whether a recall was limited to domains that the caller manages.
func mayUndo(caller admin.Caller, r admin.Recall) bool {
	return caller.Site || len(r.Domains) > 0 && !slices.ContainsFunc(r.Domains, func(d string) bool { return !caller.Manages(d) })
}

func (s *Service) list(ctx context.Context, _ admin.Empty) ([]admin.Recall, error) {
	list := []admin.Recall{}
	err := s.read(ctx, func(v *state.View) error {
		err := recalls.Each(v, record.Site, "", func(row record.Row[admin.Recall]) bool {
			if mayUndo(admin.CallerOf(ctx), row.Value) {
				list = append(list, row.Value)
			}
			return len(list) < maxListedRecalls
		})
		for i := range list {
			err = errors.Join(err, v.RecalledCopies(list[i].ID, func(*storepb.RecalledCopy) bool { list[i].Retained++; return true }))
		}
		return err
	})
	return list, err
}

func (s *Service) undo(ctx context.Context, r admin.RecallUndoRequest) (done admin.RecallUndone, err error) {
	var row record.Row[admin.Recall]
	var refs []*storepb.RecallRef
	if err := s.read(ctx, func(v *state.View) (err error) {
		if row, err = recalls.Get(v, record.Site, keyOf(r.ID)); err != nil {
			return err
		}
		if err := v.RecalledCopies(r.ID, func(c *storepb.RecalledCopy) bool { refs = append(refs, c.Ref); return true }); err != nil {
			return err
		}
		// Copies under legal hold outlast the record; mayUndo then admits only a site administrator.
		// Those under the id 0 were recalled by their senders.
		if known := row.Exists() || r.ID != 0 && len(refs) > 0; !known || !mayUndo(admin.CallerOf(ctx), row.Value) {
			return i18n.Errorf(store.ErrNotFound, "recall.not-found", "there is no recall %d: see quorumail recall list", r.ID)
		}
		return nil
	}); err != nil {
		return done, err
	}
	if len(refs) == 0 && row.Value.Undone.IsZero() && s.cfg.Now().After(row.Value.Until) {
		return done, i18n.Errorf(store.ErrNotFound, "recall.expired", "recall %d can no longer be undone: its messages were deleted permanently", r.ID)
	}
	if done.Restored, err = s.end(ctx, r.ID, refs, true); err != nil {
		return done, i18n.Errorf(nil, "recall.partly-undone", "recall %d is only partly undone, so run the command again: %w", r.ID, err)
	}
	if err := s.read(ctx, func(v *state.View) error {
		return v.RecalledCopies(r.ID, func(*storepb.RecalledCopy) bool { done.Left++; return true })
	}); err != nil || !row.Exists() || !row.Value.Undone.IsZero() {
		return done, err
	}
	row.Value.Undone = s.cfg.Now()
	return done, record.CommitWithin(ctx, stepTimeout, s.cfg.Store, recalls.Put(record.Site, row.Key, row.Value))
}

// end restores or discards copies of a recall, and returns how many.
func (s *Service) end(ctx context.Context, id uint64, refs []*storepb.RecallRef, restore bool) (count int, _ error) {
	for part := range slices.Chunk(refs, state.MaxRecallRefs) {
		n, err := s.propose(ctx, &storepb.Command{Op: &storepb.Command_EndRecall{EndRecall: &storepb.EndRecall{Recall: id, Copies: part, Restore: restore}}})
		if count += n; err != nil {
			return count, err
		}
	}
	return count, nil
}

// Expire permanently deletes the recalled copies whose time is over, and those of accounts that can no
// longer be restored. It leaves the copies that are under legal hold.
func (s *Service) Expire(ctx context.Context) error {
	v := s.cfg.Store.View()
	due, err := dueCopies(v)
	v.Close()
	for id, refs := range due {
		if err == nil {
			_, err = s.end(ctx, id, refs, false)
		}
	}
	return err
}

// dueCopies returns at most maxCopies, by recall.
func dueCopies(v *state.View) (map[uint64][]*storepb.RecallRef, error) {
	cr, err := v.Cluster()
	removed, removedErr := v.RemovedAccounts()
	if err := errors.Join(err, removedErr); err != nil {
		return nil, err
	}
	restorable := map[uint64]bool{0: true} // 0 stands for queue entries without an account
	for _, r := range removed {
		restorable[r.Account.Id] = true
	}
	due, count := map[uint64][]*storepb.RecallRef{}, 0
	walkErr := v.AllRecalledCopies(func(c *storepb.RecalledCopy) bool {
		account := store.AccountID(c.Ref.Account)
		_, missing := v.Account(account)
		if gone := errors.Is(missing, store.ErrNotFound) && !restorable[c.Ref.Account]; !gone && c.UntilTick > cr.TicksMs {
			return true
		}
		var held bool
		if held, err = v.UnderHold(account); err == nil && !held {
			due[c.Recall], count = append(due[c.Recall], c.Ref), count+1
		}
		return err == nil && count < maxCopies
	})
	return due, errors.Join(err, walkErr)
}
