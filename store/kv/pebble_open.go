package kv

import (
	"errors"
	"fmt"
	"strings"
	"sync"

	"github.com/cockroachdb/pebble/v2"

	"github.com/quorumail/quorumail/store/durable"
)

// OpenPebble opens the store in a folder, or makes one there. A damaged store is an error that IsCorrupt recognises.
func OpenPebble(config PebbleConfig) (Store, error) {
	c := config.withDefaults()
	if !c.ReadOnly {
		if err := (durable.Disk{FS: c.FS}).MkdirAll(c.Dir, 0o700); err != nil {
			return nil, err
		}
	}
	s := &pebbleStore{readOnly: c.ReadOnly, opening: &openErrors{}, formats: c.formats}
	s.fs = durable.NewFailStop(durable.Markers{FS: c.FS}, c.Dir, func(err error) {
		if s.opening.succeeded() { // before that, OpenPebble returns the error, and the caller decides
			c.OnFatal(fmt.Errorf("key-value store %s: %w", c.Dir, err))
		}
	})
	if err := errors.Join(checkFormat(c.FS, c.Dir), checkManifest(c.FS, c.Dir)); err != nil {
		return nil, fmt.Errorf("open key-value store %s: %w", c.Dir, err)
	}
	if c.Cache == nil {
		c.Cache = NewCache(defaultCacheBytes)
		defer c.Cache.Close()
	}
	if !c.ReadOnly {
		if err := s.replayLogs(c.Dir, s.options(c)); err != nil {
			return nil, fmt.Errorf("open key-value store %s: %w", c.Dir, err)
		}
	}
	s.opening.expectBackground()
	db, err := s.openDB(c.Dir, s.options(c))
	if err != nil {
		return nil, fmt.Errorf("open key-value store %s: %w", c.Dir, err)
	}
	s.db, s.cache = db, c.Cache
	reported := s.opening.finish()
	if s.fs.Err() != nil {
		// The store is not closed: Close would wait for a flush that Pebble tries for ever.
		return nil, fmt.Errorf("open key-value store %s: %w", c.Dir, s.stopped())
	}
	if reported != nil {
		return nil, errors.Join(fmt.Errorf("open key-value store %s: %w", c.Dir, reported), db.Close())
	}
	s.returnMemory = reserveMemTables(c.Cache.blocks.(*pebble.Cache), c.MemTableBytes)
	return s, nil
}

// reserveMemTables makes the cache larger by the two memtables of one store, until the returned function is called. Pebble counts memtables as a part of
// the cache: without this, two of 16 MiB would leave nothing of a cache of 32 MiB, and each lookup would read filters and index blocks from the disk again.
func reserveMemTables(cache *pebble.Cache, memTableBytes uint64) (undo func()) {
	return cache.Reserve(-2 * int(memTableBytes))
}

// replayLogs opens the store once, without background work, and closes it again. That turns the write-ahead logs into tables, which is the part of
// opening that most often meets damage. Pebble fails badly when it meets damage while its background goroutines run: it frees memory that they still use,
// and they end the process by a panic before anybody has read what is wrong. The real Open that follows has next to nothing left to fail over.
func (s *pebbleStore) replayLogs(dir string, o *pebble.Options) error {
	if there, err := pebble.Peek(dir, o.FS); err != nil || !there.Exists {
		return err
	}
	o.DisableTableStats, o.DisableAutomaticCompactions = true, true
	db, err := s.openDB(dir, o)
	if err != nil {
		return err
	}
	return db.Close()
}

// openDB is pebble.Open made safe. Pebble panics over some damaged files: that becomes an error here. And it retries a flush for ever when the disk is full
// or broken: openDB then returns, and leaves Pebble behind. What Pebble holds, such as the lock of the folder, stays held until the process ends.
func (s *pebbleStore) openDB(dir string, o *pebble.Options) (*pebble.DB, error) {
	type outcome struct {
		db  *pebble.DB
		err error
	}
	done := make(chan outcome, 1)
	go func() {
		defer func() {
			if r := recover(); r != nil {
				done <- outcome{err: fmt.Errorf("panic over its files (%v): %w", r, pebble.ErrCorruption)}
			}
		}()
		// The default scheduler differs only in that it wakes the process every 100 ms, to see whether
		// the concurrency limit has grown. The limit is constant here.
		o.Experimental.CompactionScheduler = pebble.NewConcurrencyLimitSchedulerWithNoPeriodicGrantingForTest()
		db, err := pebble.Open(dir, o)
		done <- outcome{db, markLostTables(err)}
	}()
	select {
	case out := <-done:
		if s.fs.Err() == nil {
			return out.db, out.err
		}
		done <- out
	case <-s.fs.Failed():
	}
	go func() { // closes a store that opens after all; waits for ever if Pebble does
		if out := <-done; out.db != nil {
			_ = out.db.Close()
		}
	}()
	return nil, s.stopped() // the error of the disk says more than Pebble's
}

// markLostTables calls it damage when a table of the manifest is missing or has another length. Pebble says that in words only.
func markLostTables(err error) error {
	if err != nil && (strings.Contains(err.Error(), "unknown to the objstorage provider") || strings.Contains(err.Error(), "object size mismatch")) {
		return fmt.Errorf("%w: %w", pebble.ErrCorruption, err)
	}
	return err
}

// openErrors collects what Pebble's background goroutines report while pebble.Open still runs. Normally such an error stops the file system at once. During
// Open that would do harm: Open would fail, free its memory, and the same goroutines would panic over it. So the error waits here until Open has returned.
type openErrors struct {
	mu         sync.Mutex
	background bool  // this Open has background goroutines, unlike that of replayLogs; guarded by mu
	open       bool  // the store is open, and nothing was wrong; guarded by mu
	err        error // the first that was reported; guarded by mu
}

// collect takes an error, or answers false if the caller must act on it now. Without background goroutines only damage is collected: Open ends by itself
// after damage, but would try for ever after an error of the disk.
func (o *openErrors) collect(err error, damage bool) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	collect := !o.open && (o.background || damage)
	if collect && o.err == nil {
		o.err = err
	}
	return collect
}

// expectBackground says that the Open which comes now has background goroutines.
func (o *openErrors) expectBackground() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.background = true
}

// finish returns what was reported during Open. If that is nothing, the store is open, and errors are no longer collected.
func (o *openErrors) finish() error {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.open = o.err == nil
	return o.err
}

// succeeded tells whether the store is open.
func (o *openErrors) succeeded() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.open
}

// report is called by any of Pebble's goroutines that met an error which it cannot repair. Errors of the disk itself need no report: the file system sees
// them, and stops.
func (s *pebbleStore) report(err error, damage bool) {
	if !s.opening.collect(err, damage) {
		s.fs.Fail(err)
	}
}

// beforeFlush runs the caller's hook. Pebble offers no way to refuse a flush: if the hook fails, the file system is stopped, and the flush fails with it.
func (s *pebbleStore) beforeFlush(hook func() error) {
	if s.fs.Err() != nil && !s.opening.succeeded() {
		// openDB has given up on this store. Pebble would retry the flush as fast as it can: this goroutine is parked instead.
		select {}
	}
	if hook == nil {
		return
	}
	if err := hook(); err != nil {
		s.fs.Fail(fmt.Errorf("before the flush of a memtable: %w", err))
	}
}
