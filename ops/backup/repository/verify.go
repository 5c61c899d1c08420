package repository

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/quorumail/quorumail/ops/backup"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/state"
)

// Verify restores the backup into scratch stores and compares every digest. Packs that were read for a good backup within trust are not read again.
// A writer notes the outcome in the repository, so that no later backup builds on damage. backup.ErrDamaged.
func (s *Snapshot) Verify(ctx context.Context, now time.Time, trust time.Duration) error {
	all, err := s.repo.snapshots(ctx)
	if err != nil {
		return err
	}
	trusted, since := map[string]bool{}, now
	if i := slices.IndexFunc(all, (*Snapshot).Good); i >= 0 && now.Sub(all[i].ReadWhole).Abs() < trust {
		since = all[i].ReadWhole
		for _, pack := range all[i].Packs {
			trusted[pack] = true
		}
	}
	if err = s.rehearse(ctx, trusted); err == nil {
		s.Verified, s.ReadWhole, s.Damaged, s.Broken = now.UTC(), since.UTC(), false, nil
	}
	if s.repo.cfg.Fence == nil {
		return err
	}
	if broken, ok := errors.AsType[damage](err); ok {
		s.Damaged = true
		return errors.Join(err, noteDamage(ctx, all, broken))
	}
	if err != nil {
		return err
	}
	return s.save(ctx)
}

func (s *Snapshot) rehearse(ctx context.Context, trusted map[string]bool) error {
	var ids backup.IDs
	err := backup.WithState(ctx, s, s.repo.cfg.Scratch, func(m *state.Machine) error {
		if err := m.Check(); err != nil {
			return fmt.Errorf("check the restored state: %w: %w", err, damage{s.State})
		}
		v := m.View()
		defer v.Close()
		return v.EachBody(func(id store.BodyID, _ store.EmailID) error { ids = append(ids, id); return nil })
	})
	if err != nil {
		return err
	}
	w := want(ids)
	err = s.eachPack(func(pack string) error {
		if trusted[pack] {
			if entries, err := s.repo.readIndex(ctx, pack); err != nil || entries != nil {
				w.tick(entries...)
				return err
			}
		}
		return s.rehearsePack(ctx, pack, w)
	})
	if err == nil && (w.left != s.Lost || int64(len(ids)) != s.Messages) {
		return fmt.Errorf("%d of %d messages are missing from the pack files: %w", w.left, len(ids), damage{s.State})
	}
	return err
}

// inMemoryBytes is up to where a body's scratch store is in memory. One on the node's disk would make clients' fsyncs wait.
const inMemoryBytes = 8 << 20

// rehearsePack has a store for each body, so that verifying needs no room for a second copy of all mail.
func (s *Snapshot) rehearsePack(ctx context.Context, pack string, w *wanted) error {
	return s.repo.readPack(ctx, pack, w, func(id store.BodyID, encoded io.Reader, size int64) error {
		restore := func(bodies blob.Store) error {
			if err := bodies.Put(ctx, id, 1, encoded, size, false); err != nil {
				return err
			}
			return bodies.Verify(id)
		}
		if size <= inMemoryBytes {
			return restore(blob.NewMemory())
		}
		return backup.WithBodies(s.repo.cfg.Scratch, func(bodies *blob.Disk) error { return restore(bodies) })
	})
}

// noteDamage marks every backup that needs one of the objects.
func noteDamage(ctx context.Context, all []*Snapshot, broken damage) error {
	for _, s := range all {
		news := slices.DeleteFunc(slices.Clone(broken), func(name string) bool {
			return slices.Contains(s.Broken, name) || name != s.State && !slices.Contains(s.Packs, name)
		})
		if len(news) == 0 {
			continue
		}
		s.Damaged, s.Broken = true, append(s.Broken, news...)
		if err := s.save(ctx); err != nil {
			return err
		}
	}
	return nil
}
