package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/durable"
)

// ownerFile says whose backup a folder holds. It is not in the manifest, whose checksum older programs must still find right.
const ownerFile = "cluster"

// Claim makes sure that a backup into dir destroys nothing: the folder is new, empty, or holds a backup of this owner. A folder that names no
// owner becomes this one's; an empty owner is not compared.
func Claim(dir, owner string) error {
	if err := checkFolder(dir); err != nil || owner == "" {
		return err
	}
	path := filepath.Join(dir, ownerFile)
	known, err := durable.OS.ReadFile(path, maxManifestBytes)
	if errors.Is(err, os.ErrNotExist) {
		if err := durable.MkdirAll(dir, 0o700); err != nil {
			return err
		}
		return durable.WriteFile(path, []byte(owner), 0o600)
	}
	if err == nil && string(known) != owner {
		return fmt.Errorf("%s contains a backup of another cluster, which would be overwritten: choose another directory, or delete the file %s to overwrite it", dir, path)
	}
	return err
}

// leftOver matches what a first backup leaves when it is cut off.
var leftOver = lazy.Regexp(`^(bodies|cluster|offline-\d+|state-(new|\d+)-[0-9a-f]{8}|(manifest\.json|cluster)\..*tmp.*)$`)

func checkFolder(dir string) error {
	_, err := ReadManifest(dir)
	if err == nil || errors.Is(err, ErrVersion) {
		return err
	}
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	hasBodies := slices.ContainsFunc(entries, func(e os.DirEntry) bool { return e.Name() == bodiesDir })
	for _, e := range entries {
		if name := e.Name(); !OfFileSystem(name) && !leftOver().MatchString(name) && !(name == manifestFile && hasBodies) {
			return NotEmpty(dir, name)
		}
	}
	return nil
}

// OfFileSystem tells whether a name is one that a new disk or share has by itself.
func OfFileSystem(name string) bool {
	return slices.Contains([]string{"lost+found", ".snapshot", ".zfs", ".DS_Store", "@eaDir", "#recycle", "System Volume Information"}, name)
}

// NotEmpty refuses a place that has something else in it.
func NotEmpty(location, name string) error {
	return store.Errorf(store.ErrInvalid, "%s is not empty (it contains %q): choose a new or empty directory", location, name)
}

// Folder is the backup in a folder that Take wrote. It is a Reader.
type Folder struct {
	Manifest
	Dir string
}

// OpenFolder refuses a backup that was taken after asOf, unless that is the zero time.
func OpenFolder(dir string, asOf time.Time) (Folder, error) {
	m, err := ReadManifest(dir)
	if err == nil && !asOf.IsZero() && m.Taken.After(asOf) {
		err = NoneSoOld(m.Taken)
	}
	return Folder{m, dir}, err
}

// Present returns an error unless dir has the files of a backup taken at that time or later. It reads
// only the manifest, and takes no lock.
func Present(dir string, taken time.Time) error {
	m, err := ReadManifest(dir)
	if err != nil {
		return err
	}
	state, err := os.Stat(filepath.Join(dir, m.State))
	if err != nil {
		return err
	}
	files, err := os.ReadDir(filepath.Join(dir, bodiesDir))
	if err != nil {
		return err
	}
	hasBodies := slices.ContainsFunc(files, func(e os.DirEntry) bool { return strings.HasPrefix(e.Name(), "seg-") })
	if m.Taken.Before(taken) || state.Size() != m.StateBytes || m.Bodies > m.Lost && !hasBodies {
		return ErrDamaged
	}
	return nil
}

// Summary is the backup as lists show it.
func (f Folder) Summary() admin.Backup {
	return admin.Backup{ID: f.Taken.Format(time.RFC3339), Taken: f.Taken, Messages: f.Bodies, Lost: f.Lost}
}

// OpenState implements Reader.
func (f Folder) OpenState(context.Context) (io.ReadCloser, error) {
	if err := eachBody(f.Dir, f.Manifest, func(store.BodyID) error { return nil }); err != nil {
		return nil, err
	}
	return os.Open(filepath.Join(f.Dir, f.State))
}

// EachBody implements Reader.
func (f Folder) EachBody(_ context.Context, ids IDs, put PutBody) (err error) {
	bodies, err := openBodies(f.Dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, bodies.Close()) }()
	for _, id := range ids {
		if err := handOver(bodies, id, put); err != nil {
			return err
		}
	}
	return nil
}
