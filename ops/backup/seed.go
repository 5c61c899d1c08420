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
// lacks, and deletes those of messages that are gone.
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
	Messages int64 `json:"messages"` // in the backup
	Skipped  int64 `json:"skipped"`  // of them missing or damaged there
}

// Run can be repeated after an interruption. A damaged body is skipped.
func (s Seed) Run(ctx context.Context) (SeedReport, error) {
	var ids IDs
	var r SeedReport
	err := WithState(ctx, s.From, s.Scratch, func(m *state.Machine) error {
		v := m.View()
		defer v.Close()
		if err := s.Check(v); err != nil {
			return err
		}
		return v.EachBody(func(id store.BodyID, _ store.EmailID) error {
			r.Messages++
			has, err := s.holds(id)
			if err == nil && !has {
				ids = append(ids, id)
			}
			return errors.Join(err, ctx.Err())
		})
	})
	if err != nil {
		return r, err
	}
	r.Skipped = int64(len(ids))
	err = s.eachBody(ctx, ids, func(id store.BodyID, encoded io.Reader, size int64) error {
		if err := s.To.Put(ctx, id, 1, encoded, size, false); err != nil {
			return err
		}
		has, err := s.holds(id)
		if has {
			r.Skipped--
		}
		if s.Progress != nil {
			s.Progress(r.Messages-r.Skipped, r.Messages)
		}
		return errors.Join(err, ctx.Err())
	})
	if err != nil && !errors.Is(err, ErrDamaged) {
		return r, fmt.Errorf("copy message bodies: %w", err)
	}
	return r, s.To.Sync()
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

// eachBody is Reader.EachBody, but continues after a damaged body of a Folder too.
func (s Seed) eachBody(ctx context.Context, ids IDs, put PutBody) (err error) {
	folder, ok := s.From.(Folder)
	if !ok {
		return s.From.EachBody(ctx, ids, put)
	}
	bodies, err := openBodies(folder.Dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, bodies.Close()) }()
	for _, id := range ids {
		if err := handOver(bodies, id, put); err != nil && !errors.Is(err, blob.ErrCorrupt) {
			return err
		}
	}
	return nil
}
