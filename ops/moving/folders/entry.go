package folders

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/quorumail/quorumail/ops/moving/internal/unpack"
)

// entry is a file or directory on disk or in an archive.
type entry struct {
	name     string
	path     string // for a member of an archive: the archive's path, then the member's
	dir      bool
	special  bool // a link, pipe, socket or device
	size     int64
	modified time.Time

	unpacked bool              // the entry is not on disk
	members  []*entry          // of an unpacked directory
	data     *io.SectionReader // of an unpacked file
	err      error             // why the entry cannot be read
}

func diskEntry(path string, info fs.FileInfo) *entry {
	return &entry{name: filepath.Base(path), path: path, dir: info.IsDir(),
		special: !info.IsDir() && !info.Mode().IsRegular(), size: info.Size(), modified: info.ModTime()}
}

// listing is the contents of a directory, sorted by name.
type listing []*entry

func (e *entry) list() (listing, error) {
	if e.unpacked {
		return e.members, nil
	}
	files, err := os.ReadDir(e.path)
	if err != nil {
		return nil, err
	}
	out := make(listing, len(files))
	for i, f := range files {
		path := filepath.Join(e.path, f.Name())
		if info, err := f.Info(); err == nil {
			out[i] = diskEntry(path, info)
		} else {
			out[i] = &entry{name: f.Name(), path: path, err: err}
		}
	}
	return out, nil
}

// find returns the entry with a name, or nil.
func (l listing) find(name string) *entry {
	i, ok := slices.BinarySearchFunc(l, name, func(e *entry, name string) int { return strings.Compare(e.name, name) })
	if !ok {
		return nil
	}
	return l[i]
}

// findFold is find for files from Windows, whose names may have any letter case.
func (l listing) findFold(name string) *entry {
	if i := slices.IndexFunc(l, func(e *entry) bool { return strings.EqualFold(e.name, name) }); i >= 0 {
		return l[i]
	}
	return nil
}

// subdir returns the contents of a subdirectory, or nothing if it is missing or unreadable.
func (l listing) subdir(name string) listing {
	e := l.find(name)
	if e == nil || !e.dir {
		return nil
	}
	inner, _ := e.list()
	return inner
}

// openedFile is the contents of an entry.
type openedFile struct {
	*io.SectionReader
	close func() error
}

var errNotRegular = errors.New("not a regular file; links are not followed")

// open opens a file. An administrator imports directories that users can write to. A link in them
// must not import another user's mail, and a pipe would never end.
func (e *entry) open() (openedFile, error) {
	switch {
	case e.err != nil:
		return openedFile{}, e.err
	case e.special || e.dir:
		return openedFile{}, errNotRegular
	case e.unpacked:
		return openedFile{io.NewSectionReader(e.data, 0, e.size), func() error { return nil }}, nil
	}
	f, err := os.OpenFile(e.path, os.O_RDONLY|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, 0)
	if err != nil {
		return openedFile{}, err
	}
	info, err := f.Stat()
	if err != nil || !info.Mode().IsRegular() {
		return openedFile{}, errors.Join(err, errNotRegular, f.Close())
	}
	return openedFile{io.NewSectionReader(f, 0, info.Size()), f.Close}, nil
}

// maxIndexBytes bounds a file that describes other files.
const maxIndexBytes = 256 << 20

// readIndex returns the contents of a file that describes other files, or nil if e is nil.
func readIndex(e *entry) ([]byte, error) {
	if e == nil {
		return nil, nil
	}
	f, err := e.open()
	if err != nil {
		return nil, err
	}
	defer f.close()
	if f.Size() > maxIndexBytes {
		return nil, fmt.Errorf("the file is larger than %d MiB", maxIndexBytes>>20)
	}
	return io.ReadAll(f)
}

// maxArchiveDepth bounds the recursion of the walk. On disk, the length of a path does that.
const maxArchiveDepth = 100

// archiveEntry arranges the members of an archive as a directory.
func archiveEntry(archive *entry, members []unpack.Member) *entry {
	root := &entry{name: archive.name, path: archive.path, dir: true, unpacked: true}
	dirs := map[string]*entry{root.path: root}
	for _, m := range members {
		levels := slices.DeleteFunc(strings.Split(m.Path, "/"), func(l string) bool { return l == "" || l == "." || l == ".." })
		if len(levels) > maxArchiveDepth {
			levels, m.Dir, m.Err = levels[:1], false, fmt.Errorf("the path has more than %d levels", maxArchiveDepth)
		}
		parent := root
		for i, name := range levels {
			e := &entry{name: name, path: parent.path + "/" + name, modified: m.Modified, unpacked: true}
			if e.dir = m.Dir || i < len(levels)-1; e.dir && dirs[e.path] != nil {
				parent = dirs[e.path]
				continue
			}
			parent.members = append(parent.members, e)
			if e.dir {
				dirs[e.path], parent = e, e
			} else if e.data, e.err = m.Data, m.Err; e.data != nil {
				e.size = e.data.Size()
			}
		}
	}
	for _, d := range dirs {
		slices.SortStableFunc(d.members, func(a, b *entry) int { return strings.Compare(a.name, b.name) })
	}
	return root
}
