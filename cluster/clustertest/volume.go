package clustertest

import (
	"maps"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Volume is a disk in memory that knows which of its bytes and names have been synced.
//
// Unlike vfs.MemFS, it tells a killed process from a power loss: after Kill, unsynced data is still
// readable and still unsynced, so a later power loss can take it.
type Volume struct {
	mu   sync.Mutex
	root *inode // guarded by mu, as are all inodes
}

// NewVolume returns an empty volume.
func NewVolume() *Volume { return &Volume{root: newDir()} }

// Write describes an operation that is about to change a volume.
type Write struct {
	Op   string // "create", "write", "sync", "rename", "link", "remove" or "mkdir"
	Path string
}

// Mount returns the file system for one process. If before is not nil, it is called before every
// change. It may sleep, end the process with Kill or PowerLoss, or fail the change with an error.
//
// After Kill or PowerLoss the file system keeps working on a private copy, so that the goroutines
// of the dead process can finish without an effect on the volume.
func (v *Volume) Mount(before func(Write) error) vfs.FS {
	v.mu.Lock()
	defer v.mu.Unlock()
	if before == nil {
		before = func(Write) error { return nil }
	}
	return &mount{mu: &v.mu, root: v.root, before: before}
}

// Kill detaches all mounts. No data is lost, and none becomes durable.
func (v *Volume) Kill() {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.root = v.root.clone(map[*inode]*inode{})
}

// Snapshot returns a function that takes the volume back to its present content, as a hypervisor does.
// That function detaches all mounts.
func (v *Volume) Snapshot() (revert func()) {
	v.mu.Lock()
	defer v.mu.Unlock()
	saved := v.root.clone(map[*inode]*inode{})
	return func() {
		v.mu.Lock()
		defer v.mu.Unlock()
		v.root = saved.clone(map[*inode]*inode{})
	}
}

// PowerLoss detaches all mounts and discards unsynced changes. Each unsynced block and each unsynced
// name survives with a probability of keepPercent.
func (v *Volume) PowerLoss(keepPercent int, rng *rand.Rand) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.root = v.root.survivor(func() bool { return rng.IntN(100) < keepPercent }, map[*inode]*inode{})
}

// EachDurable calls f with the synced content of each file in dir that any power loss would leave.
// f must not use the volume or keep the bytes.
func (v *Volume) EachDurable(dir string, f func(name string, content []byte)) {
	v.mu.Lock()
	defer v.mu.Unlock()
	n := v.root
	for _, name := range splitPath(dir) {
		if n = n.syncedNames[name]; n == nil {
			return
		}
	}
	for name, file := range n.syncedNames {
		if !file.isDir() {
			f(name, file.synced)
		}
	}
}

// Corrupt flips one random bit of a random file in dir whose name starts with prefix. It returns the
// file's path and the offset, or "" if there is no such file with synced content.
func (v *Volume) Corrupt(dir, prefix string, rng *rand.Rand) (file string, offset int) {
	v.mu.Lock()
	defer v.mu.Unlock()
	d := v.root.find(dir)
	if d == nil {
		return "", 0
	}
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(d.names)), func(name string) bool {
		return !strings.HasPrefix(name, prefix) || len(d.names[name].synced) == 0
	})
	if len(names) == 0 {
		return "", 0
	}
	name := names[rng.IntN(len(names))]
	n := d.names[name]
	offset, bit := rng.IntN(len(n.synced)), byte(1)<<rng.IntN(8)
	n.data[offset] ^= bit
	n.synced[offset] ^= bit
	return path.Join(dir, name), offset
}

// inode is a file or a directory.
type inode struct {
	data, synced []byte
	dirtyFrom    int // Invariant: data[:dirtyFrom] equals synced[:dirtyFrom].

	names, syncedNames map[string]*inode // nil for a file
	pending            []nameChange      // turn syncedNames into names
}

// nameChange is an atomic change of a directory. A rename sets both names.
type nameChange struct {
	add    string
	node   *inode
	remove string
}

func (c nameChange) applyTo(names map[string]*inode) {
	delete(names, c.remove)
	if c.node != nil {
		names[c.add] = c.node
	}
}

func newDir() *inode { return &inode{names: map[string]*inode{}, syncedNames: map[string]*inode{}} }

func (n *inode) isDir() bool { return n.names != nil }

func splitPath(p string) []string {
	return strings.FieldsFunc(path.Clean("/"+p), func(r rune) bool { return r == '/' })
}

// find returns nil if the path does not exist.
func (n *inode) find(p string) *inode {
	for _, name := range splitPath(p) {
		if n = n.names[name]; n == nil {
			return nil
		}
	}
	return n
}

func (n *inode) change(c nameChange) {
	c.applyTo(n.names)
	n.pending = append(n.pending, c)
}

func (n *inode) writeAt(p []byte, offset int) {
	n.dirtyFrom = min(n.dirtyFrom, offset)
	n.data = extend(n.data, offset+len(p))
	copy(n.data[offset:], p)
}

func extend(b []byte, length int) []byte { return append(b, make([]byte, max(0, length-len(b)))...) }

func (n *inode) sync() {
	if n.isDir() {
		n.syncedNames, n.pending = maps.Clone(n.names), nil
		return
	}
	n.synced, n.dirtyFrom = append(n.synced[:n.dirtyFrom], n.data[n.dirtyFrom:]...), len(n.data)
}

// clone returns a deep copy. done holds the copies so far, which preserves hard links.
func (n *inode) clone(done map[*inode]*inode) *inode {
	if n == nil || done[n] != nil {
		return done[n]
	}
	c := &inode{data: slices.Clone(n.data), synced: slices.Clone(n.synced), dirtyFrom: n.dirtyFrom,
		names: maps.Clone(n.names), syncedNames: maps.Clone(n.syncedNames), pending: slices.Clone(n.pending)}
	done[n] = c
	for _, names := range []map[string]*inode{c.names, c.syncedNames} {
		for name, child := range names {
			names[name] = child.clone(done)
		}
	}
	for i := range c.pending {
		c.pending[i].node = c.pending[i].node.clone(done)
	}
	return c
}

// survivor returns what a power loss leaves of the inode. keep decides about each unsynced piece.
func (n *inode) survivor(keep func() bool, done map[*inode]*inode) *inode {
	if done[n] != nil {
		return done[n]
	}
	s := &inode{}
	done[n] = s
	if n.isDir() {
		s.names = n.survivingNames(keep)
		for _, name := range slices.Sorted(maps.Keys(s.names)) {
			s.names[name] = s.names[name].survivor(keep, done)
		}
	} else {
		s.data = n.survivingData(keep)
	}
	s.sync()
	return s
}

// survivingNames lets new names reach the disk in any order. A removal never overtakes an earlier
// change of its directory, as on a journaling file system.
func (n *inode) survivingNames(keep func() bool) map[string]*inode {
	names, inOrder := maps.Clone(n.syncedNames), true
	for _, c := range n.pending {
		if keep() && (inOrder || c.remove == "") {
			c.applyTo(names)
		} else {
			inOrder = false
		}
	}
	return names
}

const blockBytes = 4096

func (n *inode) survivingData(keep func() bool) []byte {
	data := slices.Clone(n.synced)
	for at := n.dirtyFrom - n.dirtyFrom%blockBytes; at < len(n.data); at += blockBytes {
		if end := min(at+blockBytes, len(n.data)); keep() {
			data = extend(data, end)
			copy(data[at:], n.data[at:end])
		}
	}
	return data
}
