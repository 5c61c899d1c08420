package bodymove

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/store/durable"
)

const (
	indexDir = "index"
	// settleTime is longer than a tick of any file system's clock. A file that is younger could change
	// again without getting another modification time.
	settleTime = 3 * time.Second
)

// ofStore reports whether a name in a body directory is part of the store's content (package blob).
// Anything else, such as lost+found, is neither copied nor deleted.
func ofStore(name string) bool {
	return strings.HasPrefix(name, "seg-") || strings.HasPrefix(name, "lost-") || name == indexDir || strings.HasPrefix(name, "index.bad")
}

// appendOnly reports whether size and modification time show every change of a file. The index
// overwrites its logs in place, and a power loss may keep their new content but not their new time.
func appendOnly(name string) bool {
	return strings.HasPrefix(name, "seg-") || strings.HasPrefix(name, "lost-") || strings.HasSuffix(name, ".sst")
}

// listStore returns the store's files by their names relative to dir.
func listStore(dir string) (map[string]fs.FileInfo, error) {
	files := map[string]fs.FileInfo{}
	for _, sub := range []string{"", indexDir} {
		entries, err := os.ReadDir(filepath.Join(dir, sub))
		if err != nil && (sub == "" || !errors.Is(err, fs.ErrNotExist)) {
			return nil, err
		}
		for _, e := range entries {
			name := filepath.Join(sub, e.Name())
			if name == indexDir || sub == "" && !ofStore(name) {
				continue
			}
			info, err := os.Stat(filepath.Join(dir, name))
			if err == nil {
				files[name] = info
			} else if !errors.Is(err, fs.ErrNotExist) { // a running node deletes files
				return nil, err
			}
		}
	}
	return files, nil
}

// mirror brings blobs.new up to date. While the node is running, it leaves out the files that are
// still changing, and returns their size as left.
func (m *Move) mirror(ctx context.Context, running bool) (copied, left int64, err error) {
	wanted, err := m.dropOutdated()
	if err != nil {
		return 0, 0, err
	}
	var total int64
	for _, info := range wanted {
		total += sizeOf(info)
	}
	if err := errors.Join(m.checkRoom(total), durable.MkdirAll(filepath.Join(m.next(), indexDir), 0o700)); err != nil {
		return 0, 0, err
	}
	maps.DeleteFunc(wanted, func(name string, info fs.FileInfo) bool {
		changing := running && (!appendOnly(name) || time.Since(info.ModTime()) < settleTime)
		if changing {
			left += sizeOf(info)
		}
		return changing
	})
	c := newCopier(m.pacer(ctx, running, &copied, total-left))
	for _, name := range slices.Sorted(maps.Keys(wanted)) {
		source := filepath.Join(m.current(), name)
		err := m.change(func() error { return c.copyFile(source, filepath.Join(m.next(), name), wanted[name].ModTime()) })
		if running && errors.Is(err, fs.ErrNotExist) && !present(source) {
			continue // compaction has removed it
		}
		if err != nil {
			return copied, left, fmt.Errorf("copy %s: %w", name, err)
		}
	}
	return copied, left, errors.Join(durable.OS.SyncDir(filepath.Join(m.next(), indexDir)), durable.OS.SyncDir(m.next()))
}

// dropOutdated deletes the files of the copy that no longer match the source, and returns the files of
// the source that the copy then lacks.
func (m *Move) dropOutdated() (map[string]fs.FileInfo, error) {
	wanted, err := listStore(m.current())
	if err != nil {
		return nil, err
	}
	have, err := listStore(m.next())
	if err != nil {
		return nil, err
	}
	for name, dup := range have {
		if source := wanted[name]; source != nil && appendOnly(name) && source.Size() == dup.Size() && source.ModTime().Equal(dup.ModTime()) {
			delete(wanted, name)
		} else if err := m.change(func() error { return os.Remove(filepath.Join(m.next(), name)) }); err != nil {
			return nil, err
		}
	}
	return wanted, nil
}

// sizeOf leaves out holes and preallocation, which a copy does not write.
func sizeOf(info fs.FileInfo) int64 { return min(info.Size(), durable.AllocatedBytes(info)) }

// checkRoom refuses a target on which the node could not accept mail after the move.
func (m *Move) checkRoom(bytes int64) error {
	freeBytes := m.freeBytes
	if freeBytes == nil {
		freeBytes = durable.FreeBytes
	}
	free, err := freeBytes(m.next())
	if reserve := m.Node.ForRole(m.role).Limits.MinFreeDiskBytes; err == nil && free < uint64(bytes+reserve) {
		return fmt.Errorf("%s has %s free, but the move needs %s for the bodies and %s for limits.min_free_disk: free some space, or choose a larger disk",
			destination(m.next()), health.Size(int64(free)), health.Size(bytes), health.Size(reserve))
	}
	return err
}

// pacer returns the function that counts copied bytes, reports progress and keeps to the rate limit.
func (m *Move) pacer(ctx context.Context, running bool, copied *int64, total int64) func(bytes int) error {
	began := time.Now()
	return func(bytes int) error {
		if *copied += int64(bytes); m.Progress != nil {
			m.Progress(min(*copied, total), total)
		}
		if running && m.BytesPerSecond > 0 {
			due := time.Duration(float64(*copied) / float64(m.BytesPerSecond) * float64(time.Second))
			task.Sleep(ctx, due-time.Since(began))
		}
		return ctx.Err()
	}
}
