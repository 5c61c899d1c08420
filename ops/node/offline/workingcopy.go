package offline

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/quorumail/quorumail/internal/runas"
	"github.com/quorumail/quorumail/ops/backup"
)

const (
	// workingCopyDir is in the data directory while a working copy is restored.
	workingCopyDir = "restore-source"
	// openSegments is how many of the newest body segments a store may write to when it is opened.
	openSegments = 2
)

// FromDirectory returns a Restorer for the manual backup in dir. Opening such a backup writes to its
// index. A backup that is read-only or belongs to another user is therefore opened through a working
// copy in dataDir, and stays unchanged.
func FromDirectory(ctx context.Context, dir, dataDir string) Restorer {
	return func(t backup.Target) (m backup.Manifest, err error) {
		work := filepath.Join(dataDir, workingCopyDir)
		if err := os.RemoveAll(work); err != nil { // from an interrupted restore
			return m, err
		}
		if writableAndOwn(dir) {
			return backup.Restore(ctx, dir, t)
		}
		defer func() { err = errors.Join(err, os.RemoveAll(work)) }()
		if err := makeWorkingCopy(dir, work); err != nil {
			return m, fmt.Errorf("read the backup in %s: %w", dir, err)
		}
		return backup.Restore(ctx, work, t)
	}
}

func writableAndOwn(dir string) bool {
	return filepath.WalkDir(dir+"/", func(path string, _ fs.DirEntry, err error) error {
		if err == nil && runas.OwnerOf(path).UID != os.Geteuid() {
			err = fs.ErrPermission
		}
		return errors.Join(err, unix.Faccessat(unix.AT_FDCWD, path, unix.W_OK, unix.AT_EACCESS))
	}) == nil
}

// makeWorkingCopy links to the large files, which are only read, and copies the others.
func makeWorkingCopy(dir, work string) error {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return err
	}
	m, err := backup.ReadManifest(dir)
	if err != nil {
		return err
	}
	if err := os.Mkdir(work, 0o700); err != nil {
		return err
	}
	for _, name := range []string{"manifest.json", m.State} {
		if err := os.Symlink(filepath.Join(dir, name), filepath.Join(work, name)); err != nil {
			return err
		}
	}
	return copyStore(filepath.Join(dir, "bodies"), filepath.Join(work, "bodies"))
}

func copyStore(from, to string) error {
	entries, err := os.ReadDir(from)
	if err != nil {
		return err
	}
	if err := os.Mkdir(to, 0o700); err != nil {
		return err
	}
	segments := 0
	for _, e := range slices.Backward(entries) {
		source, target := filepath.Join(from, e.Name()), filepath.Join(to, e.Name())
		isSegment := strings.HasPrefix(e.Name(), "seg-")
		if isSegment {
			segments++
		}
		switch {
		case e.IsDir():
			err = copyStore(source, target)
		case !e.Type().IsRegular():
			err = fmt.Errorf("%s is not a regular file", source)
		case isSegment && segments > openSegments, strings.HasSuffix(e.Name(), ".sst"):
			err = os.Symlink(source, target)
		default:
			err = copyFile(source, target)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func copyFile(source, target string) error {
	in, err := os.Open(source)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := os.OpenFile(target, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, in)
	return errors.Join(err, out.Close())
}
