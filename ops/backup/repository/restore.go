package repository

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"

	"github.com/quorumail/quorumail/ops/backup"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/durable"
	"github.com/quorumail/quorumail/store/state"
)

// Restore is backup.Restore for a snapshot. With skipDamaged, the bodies of damaged packs are
// counted as lost and do not stop it.
//
// If it is repeated after a failure, it does not download the state or any complete pack again. For
// that, it keeps the state as Cached does, until it has succeeded.
func (s *Snapshot) Restore(ctx context.Context, t backup.Target, skipDamaged bool) (m backup.Manifest, err error) {
	m = backup.Manifest{Taken: s.Taken, Bodies: s.Messages, Lost: s.Lost}
	from := s.Cached(t.StateDir)
	checkpoint, err := from.OpenState(ctx)
	if err != nil {
		return m, err
	}
	w, _, err := s.repo.wantedBy(checkpoint)
	if checkpoint.Close(); err != nil { // it was only read
		return m, err
	}
	defer func() { err = errors.Join(err, w.close()) }()
	isWanted := func(id store.BodyID) bool { return w.lacks(entry{id: id}) }
	if err := t.Resume(ctx, isWanted, func(id store.BodyID) { w.tick(entry{id: id}) }); err != nil {
		return m, fmt.Errorf("check the messages of an interrupted restore: %w", err)
	}
	if t.KeepTiered {
		if err := w.tickTiered(ctx, from); err != nil {
			return m, err
		}
	}
	read := s.repo.readPack
	if w.left < w.total {
		read = s.repo.readPackIfWanted
	}
	err = t.Install(ctx, from, func(put backup.PutBody) (int64, error) {
		err := s.eachPack(func(pack string) error { return read(ctx, pack, w, put) })
		if skipDamaged && errors.Is(err, backup.ErrDamaged) {
			m.Lost, err = w.left, nil
		}
		return m.Lost, errors.Join(err, w.err)
	})
	if err != nil && !errors.Is(err, backup.ErrDamaged) && w.left > m.Lost {
		err = fmt.Errorf("%w; %d of %d messages are restored, and the same command continues from there", err, w.total-w.left, w.total)
	}
	if err != nil {
		return m, err
	}
	return m, os.RemoveAll(cacheDir(t.StateDir))
}

func (w *wanted) tickTiered(ctx context.Context, from backup.Reader) error {
	return backup.EachPlace(ctx, from, func(id store.BodyID, place state.BodyPlace) error {
		if place.Tiered() {
			w.tick(entry{id: id})
		}
		return w.err
	})
}

// readPackIfWanted is readPack, unless the pack's index shows that it has no wanted body.
func (r *Repository) readPackIfWanted(ctx context.Context, pack string, w *wanted, put backup.PutBody) error {
	if w.left == 0 {
		return nil
	}
	entries, err := r.readIndex(ctx, pack)
	if err != nil || entries != nil && !slices.ContainsFunc(entries, w.lacks) {
		return err
	}
	return r.readPack(ctx, pack, w, put)
}

// Cached returns a Reader that downloads the state only once, also for a later Restore into
// stateDir. It keeps the download in the directory stateDir + ".download".
func (s *Snapshot) Cached(stateDir string) backup.Reader { return cachedState{s, cacheDir(stateDir)} }

func cacheDir(stateDir string) string { return filepath.Clean(stateDir) + ".download" }

// cachedState is a snapshot that keeps a local copy of its base and deltas, as stored.
type cachedState struct {
	*Snapshot
	dir string
}

// OpenState implements backup.Reader.
func (c cachedState) OpenState(ctx context.Context) (io.ReadCloser, error) {
	if err := c.checkState(); err != nil {
		return nil, err
	}
	if err := c.dropOthers(); err != nil {
		return nil, err
	}
	return c.openChain(ctx, c.open)
}

// dropOthers deletes what was downloaded for another backup.
func (c cachedState) dropOthers() error {
	if err := durable.MkdirAll(c.dir, 0o700); err != nil {
		return err
	}
	files, err := os.ReadDir(c.dir)
	for _, f := range files {
		if !slices.ContainsFunc(c.stateObjects(), func(name string) bool { return path.Base(name) == f.Name() }) {
			err = errors.Join(err, os.RemoveAll(filepath.Join(c.dir, f.Name())))
		}
	}
	return err
}

// open downloads an object unless its copy is complete and intact.
func (c cachedState) open(ctx context.Context, name string) (io.ReadCloser, error) {
	file, err := os.OpenFile(filepath.Join(c.dir, path.Base(name)), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	if copyChecked(io.Discard, io.NewSectionReader(file, 0, 1<<62), name) == nil {
		return c.repo.decode(ctx, file)
	}
	return c.repo.getInto(ctx, name, file)
}
