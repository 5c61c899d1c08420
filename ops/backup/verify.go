package backup

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"os"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/state"
)

// Verify reads all of a backup: the manifest, the state, and every body that the state refers to, each compared with its digest. It
// restores the state into a scratch store, changes nothing but the folder's lock, and reports every body that is bad up to a bound.
func Verify(ctx context.Context, dir string) (Manifest, error) {
	m, err := ReadManifest(dir)
	if err != nil {
		return m, err
	}
	bodies, err := openBodies(dir)
	if err != nil {
		return m, err
	}
	if err = verify(ctx, dir, m, bodies); err == nil {
		err = NeedRoom(os.TempDir(), m.StateBytes)
	}
	if err == nil {
		err = WithState(ctx, Folder{m, dir}, os.TempDir(), func(machine *state.Machine) error { return checkRestored(machine, bodies, m.Lost) })
	}
	return m, errors.Join(err, bodies.Close())
}

// maxBad bounds what Verify reports.
const maxBad = 20

func verify(ctx context.Context, dir string, m Manifest, bodies *blob.Disk) error {
	h := sha256.New()
	n, lost := int64(0), absent{}
	var bad []error
	err := eachBody(dir, m, func(id store.BodyID) error {
		n++
		h.Write(id[:])
		err := bodies.Verify(id)
		if m.Lost > 0 && errors.Is(err, blob.ErrNotFound) {
			lost.add(id) // those of the manifest, or else their sum is another one
			return ctx.Err()
		}
		if err != nil && len(bad) < maxBad {
			bad = append(bad, fmt.Errorf("body %v: %w", id, err))
		}
		return ctx.Err()
	})
	if err != nil {
		return err
	}
	if n != m.Bodies || hex.EncodeToString(h.Sum(nil)) != m.BodiesHash {
		bad = append(bad, fmt.Errorf("the %d message bodies that the state refers to do not match the %d in the manifest", n, m.Bodies))
	}
	if lost.n != m.Lost || lost.sum() != m.LostHash {
		bad = append(bad, fmt.Errorf("%d message bodies are missing, which does not match the %d that the manifest lists as lost", lost.n, m.Lost))
	}
	return errors.Join(bad...)
}

// absent counts and sums the bodies that a backup does not hold.
type absent struct {
	n int64
	h hash.Hash
}

func (a *absent) add(id store.BodyID) {
	if a.h == nil {
		a.h = sha256.New()
	}
	a.n++
	a.h.Write(id[:])
}

// sum is "" for none.
func (a *absent) sum() string {
	if a.h == nil {
		return ""
	}
	return hex.EncodeToString(a.h.Sum(nil))
}
