package filetree

import (
	"archive/tar"
	"bytes"
	"path"
	"time"
)

// Entry is a file, a directory or a symbolic link. Its Name is an absolute path.
type Entry struct {
	tar.Header
	Content []byte
}

// File returns a regular file that belongs to root.
func File(name string, mode int64, content []byte) Entry {
	return Entry{tar.Header{Typeflag: tar.TypeReg, Name: name, Mode: mode, Size: int64(len(content))}, content}
}

// Directory returns a directory whose user and group both have the ID owner.
func Directory(name string, mode int64, owner int) Entry {
	return Entry{Header: tar.Header{Typeflag: tar.TypeDir, Name: name, Mode: mode, Uid: owner, Gid: owner}}
}

// Symlink returns a symbolic link.
func Symlink(name, target string) Entry {
	return Entry{Header: tar.Header{Typeflag: tar.TypeSymlink, Name: name, Mode: 0o777, Linkname: target}}
}

// WithParents inserts the missing parent directories before each entry.
func WithParents(entries []Entry) (all []Entry) {
	seen := map[string]bool{"/": true}
	var add func(Entry)
	add = func(e Entry) {
		if parent := path.Dir(e.Name); !seen[parent] {
			add(Directory(parent, 0o755, 0))
		}
		seen[e.Name] = true
		all = append(all, e)
	}
	for _, e := range entries {
		add(e)
	}
	return all
}

// Tar returns an archive of the entries and their parents. In each name, prefix replaces the
// leading slash.
func Tar(entries []Entry, prefix string, modified time.Time) ([]byte, error) {
	var buf bytes.Buffer
	w := tar.NewWriter(&buf)
	for _, e := range WithParents(entries) {
		e.Name, e.ModTime = prefix+e.Name[1:], modified
		e.Format = tar.FormatGNU // dpkg rejects the PAX headers that long names would get
		if e.Typeflag == tar.TypeDir {
			e.Name += "/"
		}
		if err := w.WriteHeader(&e.Header); err != nil {
			return nil, err
		}
		if _, err := w.Write(e.Content); err != nil {
			return nil, err
		}
	}
	err := w.Close()
	return buf.Bytes(), err
}
