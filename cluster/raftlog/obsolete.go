package raftlog

import (
	"log/slog"
	"path/filepath"
	"sync"

	"github.com/hashicorp/raft-wal/types"

	"github.com/quorumail/quorumail/store/durable"
)

// obsoleteFiles postpones the removal of segments until a truncation has let readers and writers
// back in. Removing a few large files takes far longer than a commit. raft-wal has dropped them
// from its list by then, and after a crash it removes such files when it opens.
type obsoleteFiles struct {
	mu         sync.Mutex
	collecting bool     // guarded by mu
	paths      []string // guarded by mu
}

// collect postpones removals until remove is called.
func (o *obsoleteFiles) collect() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.collecting = true
}

// postpone reports whether the file will be removed later.
func (o *obsoleteFiles) postpone(path string) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.collecting {
		o.paths = append(o.paths, path)
	}
	return o.collecting
}

// remove removes the files that were collected. One that stays only takes space.
func (o *obsoleteFiles) remove(disk durable.Disk, logger *slog.Logger) {
	o.mu.Lock()
	paths := o.paths
	o.collecting, o.paths = false, nil
	o.mu.Unlock()
	for _, path := range paths {
		if err := disk.Remove(path); err != nil {
			logger.Error("failed to remove an old segment of the Raft log", "pkg", "raftlog", "err", err)
		}
	}
}

// lateDeletion is raft-wal's file system, with removals going through obsoleteFiles.
type lateDeletion struct {
	types.VFS
	obsolete *obsoleteFiles
}

// Delete removes a file, now or at the end of the truncation.
func (d lateDeletion) Delete(dir, name string) error {
	if d.obsolete.postpone(filepath.Join(dir, name)) {
		return nil
	}
	return d.VFS.Delete(dir, name)
}
