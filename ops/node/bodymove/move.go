package bodymove

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/quorumail/quorumail/internal/runas"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/node/identity"
	"github.com/quorumail/quorumail/ops/node/offline"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/durable"
)

// Move moves the bodies of one node. Under root, it writes as the owner of the data directory.
type Move struct {
	Node    *config.Config
	Version string // of this binary
	// BytesPerSecond limits the copying while the node runs. Zero means no limit.
	BytesPerSecond int64
	// Progress is called after each piece that is copied. It may be nil.
	Progress func(doneBytes, totalBytes int64)
	// Switched is called when the node may start on the new directory, before the old copy is
	// deleted. It gets the new value of body_dir, and must store it. It runs as the caller's user.
	Switched func(bodyDir string) error

	owner runas.User
	role  store.Role
	mark  string // the node's data incarnation

	// Tests replace these.
	freeBytes func(dir string) (uint64, error)
	onStep    func() error // called before each change on disk
}

// Result says how far a move is.
type Result struct {
	From        string `json:"from"`
	To          string `json:"to"`
	Done        bool   `json:"done"`         // false: stop the node and run the move again
	CopiedBytes int64  `json:"copied_bytes"` // by this run
	LeftBytes   int64  `json:"left_bytes"`   // to copy when the node is stopped
	// Leftover is an old directory that was not deleted, because it was not mounted or has other files.
	Leftover string `json:"leftover,omitempty"`
}

// Run moves the bodies to the absolute path to, as far as it can now. It may be interrupted and
// repeated at any point. With identity.Bodies as the path, it moves them back into the data directory.
func (m *Move) Run(ctx context.Context, to string) (r Result, err error) {
	unlock, err := m.begin()
	if err != nil {
		return r, err
	}
	defer unlock()
	r.From, r.To = identity.BodyDir(m.Node.DataDir), filepath.Clean(to)
	if !m.arrivedAt(r.To) {
		if err := m.transfer(ctx, &r); err != nil || !r.Done {
			return r, err
		}
	}
	r.Done = true
	bodyDir := ""
	if identity.BodiesLinked(m.Node.DataDir) {
		bodyDir = identity.BodyDir(m.Node.DataDir)
	}
	if err := m.Switched(bodyDir); err != nil {
		return r, err
	}
	return r, m.owner.Do(func() (err error) {
		r.Leftover, err = m.discard(m.former())
		return err
	})
}

// Cancel deletes the copy of a move that has not switched yet. It reports whether there was one, and
// returns its directory as leftover if that was not mounted or not this node's.
func (m *Move) Cancel() (found bool, leftover string, err error) {
	unlock, err := m.begin()
	if err != nil {
		return false, "", err
	}
	defer unlock()
	found = present(m.next())
	err = m.owner.Do(func() (err error) {
		leftover, err = m.discard(m.next())
		return err
	})
	return found, leftover, err
}

func (m *Move) current() string { return identity.Bodies(m.Node.DataDir) }
func (m *Move) former() string  { return identity.FormerBodies(m.Node.DataDir) }
func (m *Move) next() string    { return identity.NextBodies(m.Node.DataDir) }

func (m *Move) arrivedAt(to string) bool {
	if to == m.current() {
		return !identity.BodiesLinked(m.Node.DataDir)
	}
	return identity.SameDir(to, m.current())
}

// begin locks out other moves, and checks that the node has its own bodies.
func (m *Move) begin() (unlock func(), err error) {
	dir := m.Node.DataDir
	if err := runas.Check(dir); err != nil {
		return nil, err
	}
	if !identity.Exists(dir) {
		return nil, fmt.Errorf("%s holds no node with message bodies. For a new node, set body_dir or use --body-dir", dir)
	}
	m.owner = runas.OwnerOf(dir)
	var lock io.Closer
	err = m.owner.Do(func() (err error) {
		if lock, err = vfs.Default.Lock(filepath.Join(dir, "move-bodies.lock")); errors.Is(err, syscall.EAGAIN) {
			return errors.New("another move of this node's message bodies is running")
		} else if err != nil {
			return err
		}
		if err := m.loadNode(); err != nil {
			return errors.Join(err, lock.Close())
		}
		return nil
	})
	return func() { _ = lock.Close() }, err // the file has no content
}

func (m *Move) loadNode() error {
	dir := m.Node.DataDir
	if !present(m.current()) {
		release, err := identity.Lock(dir)
		if err != nil {
			return err
		}
		defer release()
		if err := identity.UndoInterruptedSwitch(dir); err != nil {
			return err
		}
	}
	if r, err := offline.BegunRecovery(dir); r != nil || err != nil {
		return errors.Join(errors.New("a recovery or a promotion of this node is unfinished: finish it first"), err)
	}
	id, err := identity.Load(dir, m.Version)
	m.mark, m.role = id.DataIncarnation, id.LastRole()
	return err
}

// transfer copies what it can, and switches to the copy if the node is stopped.
func (m *Move) transfer(ctx context.Context, r *Result) error {
	if present(m.former()) {
		return fmt.Errorf(`the previous move has not deleted its old copy yet: first run "quorumail node move-bodies %s"`, r.From)
	}
	if !identity.BodiesLinked(m.Node.DataDir) && identity.BodyDisk(m.Node.DataDir) != "" {
		return fmt.Errorf("%s is a mount point: stop the node, mount that disk at another path, remove the empty directory, set body_dir to the new path, and start the node first", r.From)
	}
	if err := m.prepareTarget(r.To); err != nil {
		return err
	}
	return m.owner.Do(func() error {
		release, err := m.lockNode()
		if errors.Is(err, identity.ErrInUse) {
			return m.copyWhileRunning(ctx, r)
		}
		if err != nil {
			return err
		}
		defer release()
		if r.CopiedBytes, _, err = m.mirror(ctx, false); err != nil {
			return err
		}
		err = m.switchOver()
		r.Done = err == nil
		return err
	})
}

// lockNode keeps the node and the offline commands, which lock only the stores, away from the bodies.
func (m *Move) lockNode() (release func(), err error) {
	releaseDir, err := identity.Lock(m.Node.DataDir)
	if err != nil {
		return nil, err
	}
	lock, err := vfs.Default.Lock(filepath.Join(m.current(), lockFile))
	if err != nil {
		releaseDir()
		if errors.Is(err, syscall.EAGAIN) {
			return nil, identity.ErrInUse
		}
		return nil, err
	}
	return func() { _ = lock.Close(); releaseDir() }, nil // the file has no content
}

// copyWhileRunning makes a second pass for the mail that arrived during the first, which may take hours.
func (m *Move) copyWhileRunning(ctx context.Context, r *Result) error {
	for range 2 {
		copied, left, err := m.mirror(ctx, true)
		if r.CopiedBytes, r.LeftBytes = r.CopiedBytes+copied, left; err != nil {
			return err
		}
	}
	return nil
}

// switchOver makes the complete copy the node's bodies.
func (m *Move) switchOver() error {
	bodies, err := blob.Open(blob.Config{Dir: m.next(), OnFatal: func(error) {}}) // Close returns the error
	if err == nil {
		err = bodies.Close()
	}
	if err != nil {
		return fmt.Errorf("test the copy: %w", err)
	}
	id, err := identity.Load(m.Node.DataDir, m.Version) // the node may have started since the move began
	if err != nil {
		return err
	}
	if err := m.change(func() error { return identity.RecordStart(m.next(), id.BodiesStart) }); err != nil {
		return err
	}
	for _, rename := range [][2]string{
		{filepath.Join(m.next(), claimFile), filepath.Join(m.next(), identity.MarkFile)},
		{m.current(), m.former()},
		{m.next(), m.current()},
	} {
		if err := m.change(func() error { return durable.Rename(rename[0], rename[1]) }); err != nil {
			return err
		}
	}
	return nil
}

// change makes one change on disk. Tests end a move before each of them.
func (m *Move) change(f func() error) error {
	if m.onStep != nil {
		if err := m.onStep(); err != nil {
			return err
		}
	}
	return f()
}

// present does not follow a link, whose target may be on a disk that is not mounted.
func present(path string) bool {
	_, err := os.Lstat(path)
	return !errors.Is(err, fs.ErrNotExist)
}
