package rejections

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"slices"
	"sort"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/store/durable"
)

const (
	// One append of at most maxAppendBytes per appendPause keeps a flood from competing with the Raft
	// log for the disk. The records that it leaves out are written by the next rewrite.
	appendPause    = 250 * time.Millisecond
	maxAppendBytes = 64 << 10

	maxFileBytes   = 2 * maxBytes
	expiryInterval = 6 * time.Hour
)

// fileState says how the file differs from the records in memory.
type fileState struct {
	serial uint64 // records up to this one have been written or left out
	bytes  int64
	stale  bool // it lacks records or has expired ones
	failed bool // the last write failed, and that was logged
}

// Run writes new records to the file and expires old ones, until ctx ends.
func (l *Log) Run(ctx context.Context) error {
	expiry := time.NewTimer(time.Minute) // soon, for a node that never runs for a whole interval
	defer expiry.Stop()
	for {
		select {
		case <-l.wake:
			l.report(l.appendNew())
			task.Sleep(ctx, appendPause)
		case <-expiry.C:
			l.expire()
			l.report(l.rewriteIfStale())
			expiry.Reset(expiryInterval)
		case <-ctx.Done():
			l.report(errors.Join(l.appendNew(), l.rewriteIfStale()))
			return nil
		}
	}
}

func (l *Log) report(err error) {
	if err != nil && !l.file.failed {
		l.cfg.Logger.Warn("failed to save the SMTP rejections; a restart would lose the newest ones", "err", err)
	}
	l.file.failed = err != nil
}

func (l *Log) load() {
	f, err := os.Open(l.cfg.Path)
	if err != nil {
		if !errors.Is(err, fs.ErrNotExist) {
			l.cfg.Logger.Warn("failed to read the SMTP rejections", "err", err)
		}
		return
	}
	defer f.Close()
	lines := bufio.NewScanner(f)
	lines.Buffer(nil, maxBytes)
	for lines.Scan() {
		l.file.bytes += int64(len(lines.Bytes())) + 1
		if r := new(record); json.Unmarshal(lines.Bytes(), r) == nil && r.ID != "" {
			l.appendLocked(r)
		}
	}
	if err := lines.Err(); err != nil {
		l.cfg.Logger.Warn("failed to read all SMTP rejections", "err", err)
		l.file.stale = true
	}
}

func (l *Log) expire() {
	oldest := l.cfg.Now().Add(-l.cfg.Keep())
	l.mu.Lock()
	defer l.mu.Unlock()
	l.records = slices.DeleteFunc(slices.Clone(l.records), func(r *record) bool {
		expired := r.Time.Before(oldest)
		if expired {
			l.bytes -= r.size()
			l.file.stale = true
		}
		return expired
	})
}

func (l *Log) appendNew() error {
	records, serial := l.snapshot()
	unsaved := records[sort.Search(len(records), func(i int) bool { return records[i].serial > l.file.serial }):]
	if l.file.serial = serial; len(unsaved) == 0 {
		return nil
	}
	if l.cfg.LowDisk() || l.file.bytes > maxFileBytes {
		l.file.stale = true
		return l.rewriteIfStale()
	}
	batch, _ := evict(unsaved, maxAppendBytes)
	raw := encode(batch)
	l.file.bytes += int64(len(raw))
	err := appendFile(l.cfg.Path, raw)
	l.file.stale = l.file.stale || err != nil || len(batch) < len(unsaved)
	return err
}

func appendFile(path string, raw []byte) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(raw)
	return errors.Join(err, f.Close())
}

func (l *Log) rewriteIfStale() error {
	if !l.file.stale || l.cfg.LowDisk() {
		return nil
	}
	records, serial := l.snapshot()
	raw := encode(records)
	if err := durable.WriteFile(l.cfg.Path, raw, 0o600); err != nil {
		return err
	}
	// Escapes can make JSON twice as large as the estimate. Counting them would cause endless rewrites.
	l.file.serial, l.file.bytes, l.file.stale = serial, min(int64(len(raw)), maxBytes), false
	return nil
}

// encode begins with a line end, which separates the records from a line that a crash cut short.
func encode(records []*record) []byte {
	out := bytes.NewBufferString("\n")
	enc := json.NewEncoder(out)
	enc.SetEscapeHTML(false)
	for _, r := range records {
		_ = enc.Encode(r) // strings and the present time cannot fail
	}
	return out.Bytes()
}
