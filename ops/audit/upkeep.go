package audit

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/durable"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

const (
	// maxPerActor bounds the entries of one actor, so that none can push out another's.
	maxPerActor = 50_000
	// safeDays is for how long he cannot push out his own either, to hide them. The nodes' machines can: they must never be refused.
	safeDays = 30

	maxSpooled  = 10_000
	spoolEnding = ".json"
	upkeepEvery = 15 * time.Second
)

// Run empties the spool and trims the log until ctx ends.
func (l *Log) Run(ctx context.Context) error {
	task.Every(ctx, upkeepEvery, func(ctx context.Context) {
		err := l.flush(ctx)
		if l.written.Swap(false) || len(l.fullActors()) > 0 {
			err = errors.Join(err, l.trim(ctx, maxPerActor))
		}
		if err != nil {
			l.cfg.Logger.Debug("failed to flush or trim the audit log; will retry", "err", err)
		}
	})
	return nil
}

// spool gives each outcome a file of its own, so that flush never removes what it has not read.
func (l *Log) spool(e entry) error {
	raw, err := json.Marshal(e)
	if err != nil {
		return err
	}
	if err := durable.MkdirAll(l.cfg.SpoolDir, 0o700); err != nil {
		return err
	}
	if waiting, _ := os.ReadDir(l.cfg.SpoolDir); len(waiting) >= maxSpooled { // if it cannot be read, writing says why
		return fmt.Errorf("the audit spool is full: %d entries are waiting in %s", len(waiting), l.cfg.SpoolDir)
	}
	return durable.WriteFile(filepath.Join(l.cfg.SpoolDir, e.ID+"-"+e.Outcome+spoolEnding), raw, 0o600)
}

// flush may run twice at once.
func (l *Log) flush(ctx context.Context) error {
	files, failed := os.ReadDir(l.cfg.SpoolDir)
	if errors.Is(failed, os.ErrNotExist) {
		return nil
	}
	for _, f := range files {
		if !strings.HasSuffix(f.Name(), spoolEnding) {
			continue
		}
		if err := l.flushFile(ctx, filepath.Join(l.cfg.SpoolDir, f.Name())); err != nil && !errors.Is(err, os.ErrNotExist) {
			if failed = err; store.IsOutage(err) {
				break
			}
		}
	}
	return failed
}

func (l *Log) flushFile(ctx context.Context, path string) error {
	raw, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	var e entry
	if json.Unmarshal(raw, &e) != nil || len(e.key()) != keyBytes {
		l.cfg.Logger.Error("failed to read a spooled audit log entry; renaming the file to .damaged", "file", path)
		return durable.Rename(path, path+".damaged")
	}
	if err := l.commit(ctx, e, changeWait); err != nil {
		return err
	}
	return durable.Remove(path)
}

// fullActors is a map that is replaced, never changed.
func (l *Log) fullActors() map[uint64]bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.full
}

// trim leaves each actor his newest entries, and notes who has more that are too young to go.
func (l *Log) trim(ctx context.Context, keep int) error {
	var gone []record.Change
	counts, full := map[uint64]int{}, map[uint64]bool{}
	firstOld := timeKey(l.cfg.Now().AddDate(0, 0, -safeDays))
	v := l.cfg.Store.View()
	err := v.EachMemo(record.Site, entries.Kind, nil, func(key []byte, _ *storepb.Memo) bool {
		actor := actorOf(key)
		switch counts[actor]++; {
		case counts[actor] <= keep:
		case actor != machines && bytes.Compare(key, firstOld) < 0:
			full[actor] = true
		default:
			gone = append(gone, entries.Delete(record.Site, string(key)))
		}
		return true
	})
	v.Close()
	l.mu.Lock()
	l.full = full
	l.mu.Unlock()
	for some := range slices.Chunk(gone, state.MaxMemoChanges) {
		if err := record.CommitWithin(ctx, changeWait, l.cfg.Store, some...); err != nil {
			return err
		}
	}
	return err
}
