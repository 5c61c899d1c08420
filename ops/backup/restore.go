package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"

	"github.com/quorumail/quorumail/internal/pause"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/state"
)

// Target says what Restore makes of a backup.
type Target struct {
	// StateDir and BlobDir are where the node will look for its state and its bodies.
	StateDir, BlobDir string
	// CacheBytes is the memory for what is read of them; 0 is none.
	CacheBytes int64
	// ClusterID is the identity of the new cluster.
	ClusterID string
	// DropSecrets are names of secrets that must not pass on to the new cluster.
	DropSecrets []string
	// Look, if set, may refuse what was restored, when all of it is there.
	Look   func(*state.View) error
	Logger *slog.Logger
	// DropMemos are the kinds of memos that must not pass on to the new cluster. Look still sees them.
	DropMemos []string
	// LookAtFormer, if set, sees the state of the backup before it becomes that of a new cluster.
	LookAtFormer func(*state.View) error
	// KeepTiered leaves the bodies that were in the object store there, instead of copying them.
	KeepTiered bool
	// Pause are the jobs that the new cluster pauses if they have work.
	Pause []*pause.Job
	// LookAtNew, if set, sees the state with which the new cluster starts.
	LookAtNew func(*state.View) error
}

// Restore verifies a backup and makes it the state and the bodies of a node that is to found a new cluster. If it is interrupted it can be
// run again; what is there already is not copied twice.
func Restore(ctx context.Context, dir string, t Target) (m Manifest, err error) {
	m, err = ReadManifest(dir)
	if err != nil {
		return m, err
	}
	from, err := openBodies(dir)
	if err != nil {
		return m, err
	}
	defer func() { err = errors.Join(err, from.Close()) }()
	if err := verify(ctx, dir, m, from); err != nil {
		return m, fmt.Errorf("the backup is damaged: %w", err)
	}
	return m, t.Install(ctx, Folder{m, dir}, func(put PutBody) (int64, error) {
		return m.Lost, EachPlace(ctx, Folder{m, dir}, func(id store.BodyID, place state.BodyPlace) error {
			if t.KeepTiered && place.Tiered() {
				return nil
			}
			return handOver(from, id, put)
		})
	})
}

// EachPlace calls f for each body of a backup's state, with the place that it had in the cluster.
func EachPlace(ctx context.Context, from Reader, f func(store.BodyID, state.BodyPlace) error) error {
	checkpoint, err := from.OpenState(ctx)
	if err != nil {
		return err
	}
	defer checkpoint.Close()
	_, _, err = state.CheckpointPlaces(checkpoint, f)
	return err
}

// handOver leaves out a body that is not there: whoever needs it counts.
func handOver(from *blob.Disk, id store.BodyID, put PutBody) error {
	encoded, size, err := from.OpenEncoded(id)
	if errors.Is(err, blob.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	defer encoded.Close()
	return put(id, encoded, size)
}

// AllBodies hands over the bodies of a backup, and says how many may be missing.
type AllBodies func(PutBody) (lost int64, err error)

// Install fills the target with bodies, and then with a backup's state.
func (t Target) Install(ctx context.Context, from Reader, bodies AllBodies) error {
	fatal := func(error) {} // what fails afterwards says so
	cache := kv.NewCache(t.CacheBytes)
	defer cache.Close()
	to, err := blob.Open(blob.Config{Dir: t.BlobDir, Cache: cache, OnFatal: fatal, Logger: t.Logger})
	if err != nil {
		return err
	}
	machine, err := state.Open(state.Config{Dir: t.StateDir, Cache: cache, Blobs: to, OnFatal: fatal, Logger: t.Logger})
	if err != nil {
		return errors.Join(err, to.Close())
	}
	return errors.Join(t.fill(ctx, from, bodies, to, machine), machine.Close(), to.Close())
}

func (t Target) fill(ctx context.Context, from Reader, bodies AllBodies, to *blob.Disk, machine *state.Machine) error {
	lost, err := bodies(func(id store.BodyID, encoded io.Reader, size int64) error {
		if has, err := to.Has(id); err != nil || has {
			return err
		}
		return to.Put(ctx, id, 1, encoded, size, false)
	})
	if err != nil {
		return fmt.Errorf("copy message bodies: %w", err)
	}
	if err := to.Sync(); err != nil {
		return err
	}
	f, err := from.OpenState(ctx)
	if err != nil {
		return fmt.Errorf("open the backup's state: %w", err)
	}
	defer f.Close()
	if err := machine.Restore(f); err != nil {
		return err
	}
	if err := lookAt(machine, t.LookAtFormer); err != nil {
		return err
	}
	if err := machine.BecomeNewCluster(t.ClusterID, t.DropSecrets...); err != nil {
		return err
	}
	if err := machine.UntierHeld(); err != nil {
		return err
	}
	if err := checkRestored(machine, to, lost); err != nil {
		return err
	}
	if err := lookAt(machine, t.Look); err != nil {
		return err
	}
	if err := machine.DropMemos(t.DropMemos...); err != nil {
		return err
	}
	if err := errors.Join(pause.Inherited(machine, t.Pause), lookAt(machine, t.LookAtNew)); err != nil {
		return err
	}
	if err := machine.ClearNeedsAllBodies(machine.Generation()); err != nil {
		return err
	}
	return machine.Persist()
}

func lookAt(machine *state.Machine, look func(*state.View) error) error {
	if look == nil {
		return nil
	}
	v := machine.View()
	defer v.Close()
	return look(v)
}

// checkRestored checks what was restored before anybody serves it.
func checkRestored(machine *state.Machine, bodies *blob.Disk, lost int64) error {
	if err := machine.Check(); err != nil {
		return fmt.Errorf("the restored state is damaged: %w", err)
	}
	v := machine.View()
	defer v.Close()
	return v.EachLocalBody(store.BodyID{}, func(id store.BodyID, _ store.EmailID) error {
		has, err := bodies.Has(id)
		if err == nil && !has {
			lost--
		}
		if lost < 0 {
			err = store.Errorf(store.ErrNotFound, "message body %v was not restored", id)
		}
		return err
	})
}
