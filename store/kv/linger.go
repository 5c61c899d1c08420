package kv

import (
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2"
)

// lingerFor is how long a closed snapshot is kept open.
const lingerFor = 100 * time.Millisecond

// lingerer delays the closing of one snapshot at a time. Whenever the oldest snapshot closes, Pebble
// walks through its tables in search of a compaction, under its lock. With a snapshot for each read,
// that cost grows with the store. While an older one lingers, the others close without it.
type lingerer struct {
	mu   sync.Mutex
	kept *pebble.Snapshot // guarded by mu
}

// close closes a snapshot, now or soon.
func (l *lingerer) close(s *pebble.Snapshot) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.kept != nil {
		return s.Close()
	}
	l.kept = s
	time.AfterFunc(lingerFor, l.release)
	return nil
}

// release closes the snapshot that lingers, if there is one.
func (l *lingerer) release() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.kept != nil {
		_ = l.kept.Close() // it has no failure
		l.kept = nil
	}
}
