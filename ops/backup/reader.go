package backup

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/durable"
	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/state"
)

var (
	// ErrVersion is a backup that this program must neither read nor write.
	ErrVersion = errors.New("the backup was created by a different version of Quorumail")
	// ErrDamaged is a backup that is not as it was written, unlike one that cannot be reached.
	ErrDamaged = errors.New("the backup is damaged")
)

// Reader reads one backup, wherever it is.
type Reader interface {
	// OpenState streams the checkpoint, whose digest was found right.
	OpenState(ctx context.Context) (io.ReadCloser, error)
	// EachBody hands over those of the bodies that it has, each once, in any order.
	EachBody(ctx context.Context, ids IDs, put PutBody) error
}

// ListReader is a Reader that does not need the ids of the wanted bodies in memory.
type ListReader interface {
	// EachListedBody is Reader.EachBody for the bodies of a list.
	EachListedBody(ctx context.Context, list BodyList, put PutBody) error
}

// BodyList calls add for each of its bodies, in the order of their ids, and stops at add's first error.
type BodyList func(add func(store.BodyID) error) error

// PutBody takes a body's container.
type PutBody func(id store.BodyID, encoded io.Reader, sizeBytes int64) error

// IDs are sorted. For millions of them a map would take several times the memory.
type IDs []store.BodyID

// Find tells where an id is.
func (ids IDs) Find(id store.BodyID) (int, bool) { return slices.BinarySearchFunc(ids, id, compareIDs) }

func compareIDs(a, b store.BodyID) int { return bytes.Compare(a[:], b[:]) }

// scratchReserve is what scratch files leave free, so that they do not fill a node's disk.
const scratchReserve = 256 << 20

// NeedRoom is store.ErrNoSpace unless a scratch folder can take so much.
func NeedRoom(scratch string, sizeBytes int64) error {
	free, err := durable.FreeBytes(scratch)
	if need := uint64(sizeBytes + scratchReserve); err == nil && free < need {
		return store.Errorf(store.ErrNoSpace, "not enough disk space in the temporary directory %s: %d MiB needed, %d MiB free", scratch, need>>20, free>>20)
	}
	return err
}

// WithState restores a backup's state into a store within scratch, which is gone when use has returned.
func WithState(ctx context.Context, from Reader, scratch string, use func(*state.Machine) error) (err error) {
	checkpoint, err := from.OpenState(ctx)
	if err != nil {
		return err
	}
	defer checkpoint.Close()
	dir, err := os.MkdirTemp(scratch, "quorumail-state-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	machine, err := state.Open(state.Config{Dir: dir, Blobs: blob.NewMemory(), OnFatal: func(error) {}}) // what fails afterwards says so
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, machine.Close()) }()
	if err := machine.Restore(checkpoint); err != nil {
		return fmt.Errorf("restore the state into a temporary database: %w", err)
	}
	return use(machine)
}

// Scratch is a file without a name, which goes when it is closed or the process dies.
func Scratch(dir string) (*os.File, error) {
	if err := NeedRoom(dir, 0); err != nil {
		return nil, err
	}
	f, err := os.CreateTemp(dir, "quorumail-")
	if err != nil {
		return nil, err
	}
	if err := os.Remove(f.Name()); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// WithBodies gives use an empty store of bodies within scratch, which is gone when it has returned.
func WithBodies(scratch string, use func(*blob.Disk) error) error {
	dir, err := os.MkdirTemp(scratch, "quorumail-bodies-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	bodies, err := openBodies(dir)
	if err != nil {
		return err
	}
	return errors.Join(use(bodies), bodies.Close())
}

// WithKeyStore gives use an empty key-value store within scratch, which is gone when it has returned.
func WithKeyStore(scratch string, use func(kv.Store) error) error {
	dir, err := os.MkdirTemp(scratch, "quorumail-keys-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	keys, err := kv.OpenPebble(kv.PebbleConfig{Dir: dir, NoLog: true, OnFatal: func(error) {}}) // later calls return the error
	if err != nil {
		return err
	}
	return errors.Join(use(keys), keys.Close())
}

// NoneSoOld refuses a time before the oldest backup.
func NoneSoOld(oldest time.Time) error {
	return store.Errorf(store.ErrNotFound, "there is no backup that old; the oldest is from %s", oldest.Format(time.RFC3339))
}
