package backup

import (
	"context"
	"errors"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
)

// Resume prepares a target that an interrupted restore may have written to. It calls present for
// each of the wanted bodies that is there and matches its checksum. It deletes all other bodies,
// which are corrupt or belong to another backup.
func (t Target) Resume(ctx context.Context, wanted func(store.BodyID) bool, present func(store.BodyID)) error {
	bodies, err := blob.Open(blob.Config{Dir: t.BlobDir, OnFatal: func(error) {}, Logger: t.Logger}) // the calls below return the error
	if err != nil {
		return err
	}
	deleted := false
	err = bodies.Each(func(id store.BodyID, _ uint64, _ int64) error {
		if wanted(id) && bodies.Verify(id) == nil {
			present(id)
			return ctx.Err()
		}
		deleted = true
		return bodies.Delete(id)
	})
	if err == nil && deleted {
		err = bodies.Compact(ctx)
	}
	return errors.Join(err, bodies.Close())
}
