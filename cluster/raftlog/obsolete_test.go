package raftlog

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// slowRemoval removes segments only after release is closed.
type slowRemoval struct {
	vfs.FS
	release chan struct{}
}

func (s slowRemoval) Remove(name string) error {
	if strings.HasSuffix(name, ".wal") {
		<-s.release
	}
	return s.FS.Remove(name)
}

func TestWritesContinueWhileOldSegmentsAreRemoved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fs := slowRemoval{vfs.NewMem(), make(chan struct{})}
		l := open(t, Config{Dir: "raft", FS: fs, SegmentBytes: 16 << 10})
		fill(t, l, 1, 300)
		before, _ := fs.List("raft/wal")
		truncated := make(chan error)
		go func() { truncated <- l.DeleteRange(1, 250) }()
		synctest.Wait()
		fill(t, l, 301, 302)
		close(fs.release)
		if err := <-truncated; err != nil {
			t.Fatal(err)
		}
		if after, _ := fs.List("raft/wal"); len(after) > len(before)/2 {
			t.Errorf("%d of %d files are left", len(after), len(before))
		}
	})
}
