package backup

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/state"
)

// Seed copies the bodies of a backup to a node that is about to join, so that they need not cross
// the network. The node gets the current state from the cluster, fetches the bodies that it still
// lacks, and deletes those of messages that are gone. Tiered bodies are left out, because nodes do
// not keep them.
type Seed struct {
	From    Reader
	Scratch string // directory for a temporary copy of the backup's state
	To      blob.Store
	// Check may refuse the backup before anything is copied.
	Check func(*state.View) error
	// Progress is told after each body how many of them are done. It may be nil.
	Progress func(done, total int64)
}

// SeedReport says what a Seed did.
type SeedReport struct {
	Messages int64 `json:"messages"` // in the backup, without the tiered ones
	Skipped  int64 `json:"skipped"`  // of them missing or damaged there
}

// Run can be repeated after an interruption. A damaged body is skipped.
func (s Seed) Run(ctx context.Context) (r SeedReport, err error) {
	err = WithState(ctx, s.From, s.Scratch, func(m *state.Machine) error {
		v := m.View()
		defer v.Close()
		if err := s.Check(v); err != nil {
			return err
		}
		if err := v.EachLocalBody(store.BodyID{}, func(store.BodyID, store.EmailID) error { r.Messages++; return ctx.Err() }); err != nil {
			return err
		}
		r.Skipped = r.Messages
		if err := s.copyBodies(ctx, v, &r); err != nil && !errors.Is(err, ErrDamaged) {
			return fmt.Errorf("copy message bodies: %w", err)
		}
		return s.To.Sync()
	})
	return r, err
}

// copyBodies lowers r.Skipped for each body that the node already has or gets.
func (s Seed) copyBodies(ctx context.Context, v *state.View, r *SeedReport) error {
	tick := func(id store.BodyID) (bool, error) {
		has, err := s.holds(id)
		if has {
			r.Skipped--
		}
		return has, errors.Join(err, ctx.Err())
	}
	absent := func(add func(store.BodyID) error) error {
		return v.EachLocalBody(store.BodyID{}, func(id store.BodyID, _ store.EmailID) error {
			if has, err := tick(id); err != nil || has {
				return err
			}
			return add(id)
		})
	}
	return s.eachBody(ctx, absent, func(id store.BodyID, encoded io.Reader, size int64) error {
		if err := s.To.Put(ctx, id, 1, encoded, size, false); err != nil {
			return err
		}
		_, err := tick(id)
		if s.Progress != nil {
			s.Progress(r.Messages-r.Skipped, r.Messages)
		}
		return err
	})
}

// holds reports whether the node has a body that matches its digest. It deletes one that does not.
func (s Seed) holds(id store.BodyID) (bool, error) {
	switch err := s.To.Verify(id); {
	case errors.Is(err, blob.ErrNotFound):
		return false, nil
	case errors.Is(err, blob.ErrCorrupt):
		return false, s.To.Delete(id)
	default:
		return err == nil, err
	}
}

// eachBody is Reader.EachBody for a list, which it holds in memory only for an unknown kind of Reader.
func (s Seed) eachBody(ctx context.Context, list BodyList, put PutBody) error {
	switch from := s.From.(type) {
	case ListReader:
		return from.EachListedBody(ctx, list, put)
	case Folder:
		return eachIntactBody(from, list, put)
	}
	var ids IDs
	if err := list(func(id store.BodyID) error { ids = append(ids, id); return nil }); err != nil {
		return err
	}
	return s.From.EachBody(ctx, ids, put)
}

// eachIntactBody continues after a damaged body, unlike Folder.EachBody.
func eachIntactBody(from Folder, list BodyList, put PutBody) (err error) {
	bodies, err := openBodies(from.Dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, bodies.Close()) }()
	return list(func(id store.BodyID) error {
		if err := handOver(bodies, id, put); !errors.Is(err, blob.ErrCorrupt) {
			return err
		}
		return nil
	})
}
