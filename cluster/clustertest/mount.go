package clustertest

import (
	"io"
	"io/fs"
	"maps"
	"path"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// mount is the vfs.FS of one process on a Volume.
type mount struct {
	mu     *sync.Mutex // the volume's
	root   *inode
	before func(Write) error
}

// change announces a write, and then calls f under the lock with the directory that holds name.
func (m *mount) change(op, name string, f func(dir *inode, base string) error) error {
	err := m.before(Write{op, name})
	if err == nil {
		m.mu.Lock()
		defer m.mu.Unlock()
		err = syscall.ENOENT
		if dir := m.root.find(path.Dir(name)); dir != nil && dir.isDir() {
			err = f(dir, path.Base(name))
		}
	}
	return pathError(op, name, err)
}

func pathError(op, name string, err error) error {
	if err == nil {
		return nil
	}
	return &fs.PathError{Op: op, Path: name, Err: err}
}

func (m *mount) Create(name string, _ vfs.DiskWriteCategory) (vfs.File, error) {
	n := &inode{}
	err := m.change("create", name, func(dir *inode, base string) error {
		dir.change(nameChange{add: base, node: n})
		return nil
	})
	if err != nil {
		return nil, err
	}
	return &file{m: m, n: n, path: name}, nil
}

func (m *mount) Link(oldname, newname string) error {
	return m.change("link", newname, func(dir *inode, base string) error {
		n := m.root.find(oldname)
		switch {
		case n == nil:
			return syscall.ENOENT
		case dir.names[base] != nil:
			return syscall.EEXIST
		}
		dir.change(nameChange{add: base, node: n})
		return nil
	})
}

func (m *mount) Open(name string, _ ...vfs.OpenOption) (vfs.File, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	n := m.root.find(name)
	if n == nil {
		return nil, pathError("open", name, syscall.ENOENT)
	}
	return &file{m: m, n: n, path: name}, nil
}

func (m *mount) OpenReadWrite(name string, c vfs.DiskWriteCategory, _ ...vfs.OpenOption) (vfs.File, error) {
	if f, err := m.Open(name); err == nil {
		return f, nil
	}
	return m.Create(name, c)
}

func (m *mount) OpenDir(name string) (vfs.File, error) { return m.Open(name) }

func (m *mount) Remove(name string) error {
	return m.change("remove", name, func(dir *inode, base string) error {
		switch n := dir.names[base]; {
		case n == nil:
			return syscall.ENOENT
		case len(n.names) > 0:
			return syscall.ENOTEMPTY
		}
		dir.change(nameChange{remove: base})
		return nil
	})
}

// RemoveAll removes one name after the other, so that a crash can interrupt it.
func (m *mount) RemoveAll(name string) error {
	children, err := m.List(name)
	if err != nil {
		return nil // it does not exist
	}
	for _, child := range children {
		if err := m.RemoveAll(path.Join(name, child)); err != nil {
			return err
		}
	}
	return m.Remove(name)
}

func (m *mount) Rename(oldname, newname string) error {
	return m.change("rename", newname, func(dir *inode, base string) error {
		n, from := m.root.find(oldname), m.root.find(path.Dir(oldname))
		switch {
		case n == nil:
			return syscall.ENOENT
		case from == dir:
			dir.change(nameChange{add: base, node: n, remove: path.Base(oldname)})
		default:
			from.change(nameChange{remove: path.Base(oldname)})
			dir.change(nameChange{add: base, node: n})
		}
		return nil
	})
}

func (m *mount) ReuseForWrite(oldname, newname string, _ vfs.DiskWriteCategory) (vfs.File, error) {
	if err := m.Rename(oldname, newname); err != nil {
		return nil, err
	}
	return m.Open(newname)
}

func (m *mount) MkdirAll(name string, perm fs.FileMode) error {
	if _, err := m.Stat(name); err == nil {
		return nil
	}
	if err := m.MkdirAll(path.Dir(name), perm); err != nil {
		return err
	}
	return m.change("mkdir", name, func(dir *inode, base string) error {
		if dir.names[base] == nil {
			dir.change(nameChange{add: base, node: newDir()})
		}
		return nil
	})
}

// Lock never fails for another process, because a volume has one live mount.
func (m *mount) Lock(name string) (io.Closer, error) {
	return m.OpenReadWrite(name, vfs.WriteCategoryUnspecified)
}

func (m *mount) List(name string) ([]string, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	n := m.root.find(name)
	if n == nil {
		return nil, pathError("open", name, syscall.ENOENT)
	}
	return slices.Sorted(maps.Keys(n.names)), nil
}

func (m *mount) Stat(name string) (vfs.FileInfo, error) {
	f, err := m.Open(name)
	if err != nil {
		return nil, err
	}
	return f.Stat()
}

func (*mount) PathBase(p string) string       { return path.Base(p) }
func (*mount) PathJoin(elem ...string) string { return path.Join(elem...) }
func (*mount) PathDir(p string) string        { return path.Dir(p) }
func (*mount) Unwrap() vfs.FS                 { return nil }

func (*mount) GetDiskUsage(string) (vfs.DiskUsage, error) { return vfs.DiskUsage{}, vfs.ErrUnsupported }

// file is an open file or directory.
type file struct {
	m      *mount
	n      *inode
	path   string
	offset int64 // of Read and Write
}

func (f *file) Read(p []byte) (int, error) {
	n, err := f.ReadAt(p, f.offset)
	if f.offset += int64(n); n > 0 {
		return n, nil
	}
	return 0, err
}

func (f *file) ReadAt(p []byte, offset int64) (int, error) {
	f.m.mu.Lock()
	defer f.m.mu.Unlock()
	n := copy(p, f.n.data[min(int(offset), len(f.n.data)):])
	if n < len(p) {
		return n, io.EOF
	}
	return n, nil
}

func (f *file) Write(p []byte) (int, error) {
	n, err := f.WriteAt(p, f.offset)
	f.offset += int64(n)
	return n, err
}

func (f *file) WriteAt(p []byte, offset int64) (int, error) {
	if err := f.change("write", func() { f.n.writeAt(p, int(offset)) }); err != nil {
		return 0, err
	}
	return len(p), nil
}

func (f *file) Sync() error     { return f.change("sync", f.n.sync) }
func (f *file) SyncData() error { return f.Sync() }

func (f *file) change(op string, do func()) error {
	if err := f.m.before(Write{op, f.path}); err != nil {
		return pathError(op, f.path, err)
	}
	f.m.mu.Lock()
	defer f.m.mu.Unlock()
	do()
	return nil
}

func (f *file) Stat() (vfs.FileInfo, error) {
	f.m.mu.Lock()
	defer f.m.mu.Unlock()
	return fileInfo{path.Base(f.path), int64(len(f.n.data)), f.n.isDir()}, nil
}

// SyncTo promises nothing, like sync_file_range.
func (*file) SyncTo(int64) (fullSync bool, err error) { return false, nil }
func (*file) Preallocate(_, _ int64) error            { return nil }
func (*file) Prefetch(_, _ int64) error               { return nil }
func (*file) Fd() uintptr                             { return vfs.InvalidFd }
func (*file) Close() error                            { return nil }

type fileInfo struct {
	name string
	size int64
	dir  bool
}

func (i fileInfo) Name() string         { return i.name }
func (i fileInfo) Size() int64          { return i.size }
func (i fileInfo) IsDir() bool          { return i.dir }
func (fileInfo) ModTime() time.Time     { return time.Time{} }
func (fileInfo) Sys() any               { return nil }
func (fileInfo) DeviceID() vfs.DeviceID { return vfs.DeviceID{} }

func (i fileInfo) Mode() fs.FileMode {
	if i.dir {
		return fs.ModeDir | 0o700
	}
	return 0o600
}
