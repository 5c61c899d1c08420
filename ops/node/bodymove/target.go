package bodymove

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/quorumail/quorumail/ops/node/identity"
	"github.com/quorumail/quorumail/store/durable"
)

const (
	claimFile = "moving"
	lockFile  = "LOCK"
)

// smallFiles are what a body directory has beside the store, its mark and its claim.
var smallFiles = []string{lockFile, identity.StartFile, identity.StartFile + ".tmp", identity.MarkFile + ".tmp", claimFile + ".tmp"}

// prepareTarget makes blobs.new lead to the target, and claims the target for this node.
func (m *Move) prepareTarget(to string) error {
	dir := to
	if to == m.current() {
		dir = m.next()
	}
	if err := m.checkTarget(dir); err != nil {
		return err
	}
	if dir != m.next() {
		if err := m.owner.Give(dir); err != nil {
			return err
		}
	}
	return m.owner.Do(func() error {
		if err := m.change(func() error { return durable.MkdirAll(dir, 0o700) }); err != nil {
			return err
		}
		if err := m.claim(dir); err != nil || present(m.next()) {
			return err
		}
		return m.change(func() error {
			return errors.Join(os.Symlink(dir, m.next()), durable.OS.SyncDir(m.Node.DataDir))
		})
	})
}

func (m *Move) checkTarget(dir string) error {
	begun := destination(m.next())
	switch {
	case present(m.next()) && begun != dir:
		return fmt.Errorf(`a move to %s has begun: continue it, or first run "quorumail node move-bodies --cancel"`, begun)
	case dir == m.next() || m.holds(dir, claimFile):
		return nil
	case present(m.next()) && m.holds(dir, identity.MarkFile): // the move died just before the switch
		return nil
	case present(m.next()):
		return fmt.Errorf(`%s no longer holds the copy that this move began: mount its disk, or run "quorumail node move-bodies --cancel"`, dir)
	case slices.Equal(identity.Entries(dir), []string{claimFile + ".tmp"}): // the move died while it wrote its claim
		return nil
	}
	return identity.CheckUnusedDir(m.Node.DataDir, dir)
}

// claim marks dir as this node's, and as a copy on which the node must not start.
func (m *Move) claim(dir string) error {
	switch claim := filepath.Join(dir, claimFile); {
	case m.holds(dir, identity.MarkFile):
		return m.change(func() error { return durable.Rename(filepath.Join(dir, identity.MarkFile), claim) })
	case !m.holds(dir, claimFile):
		return m.change(func() error { return durable.WriteFile(claim, []byte(m.mark), 0o600) })
	}
	return nil
}

// holds reports whether the file in dir has this node's mark.
func (m *Move) holds(dir, file string) bool {
	raw, err := os.ReadFile(filepath.Join(dir, file))
	return err == nil && string(raw) == m.mark
}

// discard removes blobs.old or blobs.new with its bodies. The directory behind a link stays, because it
// may be a mount point. If that directory is not marked as this node's, it is returned untouched.
func (m *Move) discard(name string) (leftover string, err error) {
	if !present(name) {
		return "", nil
	}
	if identity.SameDir(name, m.current()) {
		return "", fmt.Errorf("%s leads to the bodies that the node uses: remove that link", name)
	}
	if dir := destination(name); dir == name || m.holds(name, claimFile) || m.holds(name, identity.MarkFile) {
		err = m.deleteBodies(name)
	} else {
		leftover = dir
	}
	if err != nil {
		return "", err
	}
	err = m.change(func() error { return durable.Remove(name) })
	if errors.Is(err, syscall.ENOTEMPTY) { // the other files must not keep the move from ending
		leftover = fmt.Sprintf("%s.leftover-%d", m.current(), time.Now().Unix())
		err = m.change(func() error { return durable.Rename(name, leftover) })
	}
	return leftover, err
}

// deleteBodies takes the mark away first and the claim last, so that it can be repeated.
func (m *Move) deleteBodies(dir string) error {
	if m.holds(dir, identity.MarkFile) {
		if err := m.claim(dir); err != nil {
			return err
		}
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	for _, e := range entries {
		name := e.Name()
		if ofStore(name) || slices.Contains(smallFiles, name) {
			if err := m.change(func() error { return os.RemoveAll(filepath.Join(dir, name)) }); err != nil {
				return err
			}
		}
	}
	if err := durable.OS.SyncDir(dir); err != nil {
		return err
	}
	if err := m.change(func() error { return durable.Remove(filepath.Join(dir, claimFile)) }); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// destination returns the target of a link, and otherwise the path itself.
func destination(path string) string {
	if target, err := os.Readlink(path); err == nil {
		return target
	}
	return path
}
