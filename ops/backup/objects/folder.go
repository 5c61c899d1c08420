package objects

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/durable"
)

// Unfinished is in the name of a file that a Put left behind when it died.
const Unfinished = ".unfinished-"

type folder string

func (f folder) path(name string) string { return filepath.Join(string(f), name) }

func (f folder) Put(_ context.Context, name string, content *io.SectionReader) error {
	err := writeFile(f.path(name), content)
	if durable.IsNoSpace(err) {
		return i18n.Errorf(store.ErrNoSpace, "backup.target-full", "the backup target %s is full", f)
	}
	return err
}

func writeFile(path string, content io.Reader) error {
	dir, name := filepath.Split(path)
	if err := durable.MkdirAll(filepath.Clean(dir), 0o700); err != nil {
		return err
	}
	file, err := os.CreateTemp(dir, name+Unfinished)
	if err != nil {
		return err
	}
	if _, err = io.Copy(file, content); err == nil {
		err = durable.SyncFile(file)
	}
	if err = errors.Join(err, file.Close()); err != nil {
		return errors.Join(err, os.Remove(file.Name()))
	}
	return durable.Rename(file.Name(), path)
}

func (f folder) Get(ctx context.Context, name string) (io.ReadCloser, error) {
	file, err := os.Open(f.path(name))
	if errors.Is(err, os.ErrNotExist) {
		return nil, store.Errorf(store.ErrNotFound, "backup object %s does not exist", name)
	}
	if err != nil {
		return nil, err
	}
	return progressFile{file, ctx}, nil
}

// progressFile reports each read to task.Progress.
type progressFile struct {
	io.ReadCloser
	ctx context.Context // is stored because Read cannot take one
}

func (f progressFile) Read(p []byte) (int, error) {
	task.Progress(f.ctx)
	return f.ReadCloser.Read(p)
}

func (f folder) List(ctx context.Context, dir string) (map[string]int64, error) {
	entries, err := os.ReadDir(f.path(dir))
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	sizes := map[string]int64{}
	for _, e := range entries {
		task.Progress(ctx)
		if info, err := e.Info(); err == nil {
			sizes[dir+e.Name()] = info.Size()
		} else if !errors.Is(err, os.ErrNotExist) {
			return nil, err
		}
	}
	return sizes, nil
}

func (f folder) Delete(_ context.Context, name string) error {
	if err := durable.Remove(f.path(name)); !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}
