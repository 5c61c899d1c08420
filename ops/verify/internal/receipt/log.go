package receipt

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/quorumail/quorumail/store/durable"
)

const (
	// MaxBytes bounds the segments together, apart from the one that is being written.
	MaxBytes     = 128 << 20
	segmentBytes = 4 << 20
	segmentAge   = 24 * time.Hour
	// firstName is the start of a node's first segment: the node has acknowledged nothing before it.
	firstName = 0
	suffix    = ".log"
	// gapFile holds the last time at which a receipt could not be written.
	gapFile = "gap.json"
)

// Log is the receipts of one node. Its methods may be called concurrently.
type Log struct {
	dir string

	syncMu   sync.Mutex // serializes Sync, Expire and Close
	savedGap int64

	mu      sync.Mutex
	file    *os.File   // nil: the next Append begins a segment
	started time.Time  // of file
	size    int64      // of file
	dirty   bool       // file has changed since Sync
	closing []*os.File // full segments that await Sync
	created bool       // the directory has changed since Sync
	gap     int64      // see gapFile
}

// Open returns the log in a directory, which is created with the first receipt.
func Open(dir string) *Log {
	l := &Log{dir: dir}
	if err := durable.ReadJSON(filepath.Join(dir, gapFile), &l.gap); err != nil && !errors.Is(err, os.ErrNotExist) {
		l.gap = time.Now().UnixMilli() // there was a gap, and its time is unknown
	} else {
		l.savedGap = l.gap
	}
	return l
}

// Append writes a receipt. A failure is remembered as a gap in the log.
func (l *Log) Append(r Receipt) error {
	line, err := encode(r)
	l.mu.Lock()
	defer l.mu.Unlock()
	if err == nil {
		err = l.write(line, time.UnixMilli(r.UnixMs))
	}
	if err != nil {
		l.gap = r.UnixMs
	}
	return err
}

func (l *Log) write(line []byte, now time.Time) error {
	if l.size >= segmentBytes || now.Sub(l.started) >= segmentAge {
		l.endSegment()
	}
	if l.file == nil {
		if err := l.beginSegment(now); err != nil {
			return err
		}
	}
	n, err := l.file.Write(line)
	l.size, l.dirty = l.size+int64(n), true
	if err != nil && n > 0 {
		l.endSegment()
	}
	return err
}

func (l *Log) endSegment() {
	if l.file != nil {
		l.closing, l.file = append(l.closing, l.file), nil
	}
}

func (l *Log) beginSegment(now time.Time) error {
	if err := os.MkdirAll(l.dir, 0o700); err != nil {
		return err
	}
	list, err := l.segments()
	if err != nil {
		return err
	}
	name := int64(firstName)
	if len(list) > 0 {
		name = max(now.UnixMilli(), list[len(list)-1].name+1) // the clock may have been set back
	}
	f, err := os.OpenFile(l.path(name), os.O_WRONLY|os.O_CREATE|os.O_EXCL|os.O_APPEND, 0o600)
	if err == nil {
		l.file, l.started, l.size, l.created = f, now, 0, true
	}
	return err
}

// Sync makes the receipts durable. Append does not wait for it.
func (l *Log) Sync() error {
	l.syncMu.Lock()
	defer l.syncMu.Unlock()
	l.mu.Lock()
	file, closing, dirty, created, gap := l.file, l.closing, l.dirty, l.created, l.gap
	l.closing, l.dirty, l.created = nil, false, false
	l.mu.Unlock()
	var err error
	for _, f := range closing {
		err = errors.Join(err, durable.SyncFile(f), f.Close())
	}
	if dirty && file != nil {
		err = errors.Join(err, durable.SyncFile(file))
	}
	if created {
		err = errors.Join(err, syncDir(l.dir), syncDir(filepath.Dir(l.dir)))
	}
	if err != nil {
		l.mu.Lock()
		l.gap = time.Now().UnixMilli()
		l.mu.Unlock()
	} else if gap != l.savedGap {
		if err = durable.WriteJSON(filepath.Join(l.dir, gapFile), gap); err == nil {
			l.savedGap = gap
		}
	}
	return err
}

func syncDir(dir string) error {
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(durable.SyncFile(d), d.Close())
}

// Close syncs and closes the current segment. A later Append begins another.
func (l *Log) Close() error {
	l.mu.Lock()
	l.endSegment()
	l.mu.Unlock()
	return l.Sync()
}

// Expire deletes the oldest segments while they are complete before a time, or exceed maxBytes. The
// newest segment stays, because its name tells from when the log is complete.
func (l *Log) Expire(before time.Time, maxBytes int64) error {
	l.syncMu.Lock()
	defer l.syncMu.Unlock()
	list, err := l.segments()
	if err != nil {
		return err
	}
	var total int64
	for _, s := range list {
		total += s.size
	}
	for ; len(list) > 1 && (total > maxBytes || list[1].name < before.UnixMilli()); list = list[1:] {
		if err := durable.Remove(l.path(list[0].name)); err != nil {
			return err
		}
		total -= list[0].size
	}
	return nil
}

type segment struct{ name, size int64 }

func (l *Log) path(name int64) string {
	return filepath.Join(l.dir, fmt.Sprintf("%015d%s", name, suffix))
}

// segments lists the segments, oldest first.
func (l *Log) segments() (list []segment, err error) {
	entries, err := os.ReadDir(l.dir)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	for _, e := range entries {
		digits, ok := strings.CutSuffix(e.Name(), suffix)
		name, bad := strconv.ParseInt(digits, 10, 64)
		if info, gone := e.Info(); ok && bad == nil && gone == nil {
			list = append(list, segment{name, info.Size()})
		}
	}
	return list, err
}
