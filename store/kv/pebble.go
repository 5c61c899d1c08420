package kv

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/quorumail/quorumail/store/durable"
)

// Defaults of PebbleConfig. They are small: an idle node shall stay below 100 MiB with all its stores.
const (
	defaultMemTableBytes = 16 << 20
	defaultMaxOpenFiles  = 256
	bloomBitsPerKey      = 10
	// mostMemTables is how many memtables there are before changes have to wait for the disk. A user who flags all his mail writes whole ones at once.
	mostMemTables = 4
	// deepSublevels replaces Pebble's limit of 12 overlapping tables in level 0. Each flush adds one.
	deepSublevels = 64
	// walWritebackBytes is how often the kernel is asked to start writing Pebble's log. The commit
	// that fills a memtable syncs the log, and would otherwise wait for all of it.
	walWritebackBytes = 1 << 20
)

// PebbleConfig says where and how a Pebble store lives.
type PebbleConfig struct {
	// Dir is the store's folder. It is created.
	Dir string
	// FS is the file system; default: the operating system's.
	FS vfs.FS
	// MemTableBytes is how much is collected in memory before it becomes a table; default 16 MiB. Two are in memory as a rule, up to
	// mostMemTables while the disk is slow.
	MemTableBytes uint64
	// Cache keeps blocks that were read, for this store and others; default: one of its own of 32 MiB.
	Cache *Cache
	// MaxOpenFiles bounds the open tables; default OpenFiles(256).
	MaxOpenFiles int
	// ReadOnly refuses changes. The folder must hold a store.
	ReadOnly bool
	// NoLog keeps what is not flushed in memory only: a crash takes it, and Commit must not ask for more. For what can be made anew; such a store survives the
	// failures of its disk that come with a log.
	NoLog bool
	// NoSpareLogs deletes used write-ahead logs. Otherwise five are kept for reuse, each as large as a memtable.
	NoSpareLogs bool
	// DeepLevel0 lets more flushes pile up before commits wait for a compaction, which can take many seconds. It costs disk space and
	// slows reads meanwhile, so the caller should write less while Metrics.ReadAmp is high.
	DeepLevel0 bool
	// OnFlushBegin is called before any memtable is flushed. An error stops the store: nothing is flushed. It runs under Pebble's
	// lock: it must not use this store, and should take milliseconds.
	OnFlushBegin func() error
	// OnFatal is called once, when the store can no longer be trusted, and should end the process. Until it does, all changes fail.
	// Default: panic.
	OnFatal func(error)
	// Logger gets warnings; default: none.
	Logger *slog.Logger

	formats []versionFormat // for tests; default formats
}

func (c PebbleConfig) withDefaults() PebbleConfig {
	c.FS = cmp.Or(c.FS, vfs.Default)
	c.MemTableBytes = cmp.Or(c.MemTableBytes, defaultMemTableBytes)
	c.MaxOpenFiles = cmp.Or(c.MaxOpenFiles, OpenFiles(defaultMaxOpenFiles))
	c.Logger = cmp.Or(c.Logger, slog.New(slog.DiscardHandler))
	if c.formats == nil {
		c.formats = formats
	}
	if c.OnFatal == nil {
		c.OnFatal = func(err error) { panic(err) }
	}
	return c
}

// pebbleStore is a Store on disk.
type pebbleStore struct {
	db       *pebble.DB
	cache    *Cache
	fs       *durable.FailStop
	readOnly bool
	opening  *openErrors
	formats  []versionFormat
	stalls   atomic.Int64
	lingerer lingerer
	// returnMemory undoes reserveMemTables.
	returnMemory func()
}

// IsCorrupt tells whether an error says that a store's files are damaged.
func IsCorrupt(err error) bool { return pebble.IsCorruptionError(err) }

func (s *pebbleStore) options(c PebbleConfig) *pebble.Options {
	o := &pebble.Options{
		FS: &sealingFS{FS: bufferingFS{s.fs}, dir: c.Dir, fail: s.fs.Fail}, Cache: c.Cache.blocks.(*pebble.Cache), MemTableSize: c.MemTableBytes, MemTableStopWritesThreshold: mostMemTables, MaxOpenFiles: c.MaxOpenFiles, ReadOnly: c.ReadOnly, DisableWAL: c.NoLog,
		WALBytesPerSync:    walWritebackBytes,
		FormatMajorVersion: s.formats[0].format,
		Logger:             pebbleLogger{logger: c.Logger, dir: c.Dir, fail: s.fs.Fail},
		EventListener: &pebble.EventListener{
			BackgroundError: func(err error) { s.report(err, false) },
			DataCorruption: func(info pebble.DataCorruptionInfo) {
				s.report(fmt.Errorf("corrupt %s: %w", info.Path, info.Details), true)
			},
			FlushBegin:      func(pebble.FlushInfo) { s.beforeFlush(c.OnFlushBegin) },
			WriteStallBegin: func(pebble.WriteStallBeginInfo) { s.stalls.Add(1) },
		},
	}
	if c.NoSpareLogs {
		o.Cleaner = noReuseCleaner{}
	}
	if c.DeepLevel0 {
		o.L0StopWritesThreshold = deepSublevels
	}
	// One shard of open tables per CPU would divide MaxOpenFiles into uselessly small parts.
	o.Experimental.FileCacheShards = 2
	for i := range o.Levels {
		o.Levels[i].FilterPolicy = bloom.FilterPolicy(bloomBitsPerKey)
	}
	return o
}

// noReuseCleaner deletes files. Pebble has no option against reusing logs, but does not reuse them if
// the cleaner has a marker method of ArchiveCleaner. The nesting lets DeleteCleaner's methods win.
type noReuseCleaner struct {
	pebble.DeleteCleaner
	archiveMarker
}

type archiveMarker struct{ pebble.ArchiveCleaner }

func (s *pebbleStore) stopped() error { return fmt.Errorf("%w: %w", ErrStopped, s.fs.Err()) }

func (s *pebbleStore) Get(key []byte) ([]byte, error) { return pebbleGet(s.db, key) }
func (s *pebbleStore) Has(key []byte) (bool, error)   { return pebbleHas(s.db, key) }
func (s *pebbleStore) Iter(lower, upper []byte) (Iterator, error) {
	return pebbleIter(s.db, lower, upper)
}
func (s *pebbleStore) Snapshot() Snapshot { return pebbleSnapshot{s.db.NewSnapshot(), &s.lingerer} }

func (s *pebbleStore) Close() error {
	s.lingerer.release()
	s.returnMemory() // before the store closes: the cache may be freed with its last store
	return s.db.Close()
}

func (s *pebbleStore) NewBatch() Batch { return &pebbleBatch{store: s, b: s.db.NewBatch()} }

func (s *pebbleStore) Flush() error {
	if s.readOnly {
		return nil
	}
	if err := s.fs.Err(); err != nil {
		return fmt.Errorf("flush: %w", err)
	}
	done, err := s.db.AsyncFlush()
	if err != nil {
		return fmt.Errorf("flush: %w", err)
	}
	select {
	case <-done:
	case <-s.fs.Failed(): // Pebble would try for ever
	}
	if err := s.fs.Err(); err != nil {
		return fmt.Errorf("flush: %w", err)
	}
	return nil
}

func (s *pebbleStore) Checkpoint(dir string) error {
	if err := s.fs.Err(); err != nil {
		return fmt.Errorf("checkpoint to %s: %w", dir, err)
	}
	// The flushed log makes commits without sync part of a copy that is durable.
	if err := s.db.Checkpoint(dir, pebble.WithFlushedWAL()); err != nil {
		return fmt.Errorf("checkpoint to %s: %w", dir, err)
	}
	return s.fs.Err()
}

func (s *pebbleStore) Metrics() Metrics {
	s.lingerer.release() // or it would count as open
	m := s.db.Metrics()
	total := m.Total()
	return Metrics{
		DiskBytes: m.DiskSpaceUsage(), MemTableSize: m.MemTable.Size,
		CacheBytes: s.cache.Bytes(), CacheHits: m.BlockCache.Hits, CacheMisses: m.BlockCache.Misses,
		Flushes: m.Flush.Count, Compactions: m.Compact.Count, CompactionDebt: m.Compact.EstimatedDebt, ReadAmp: m.ReadAmp(),
		BytesWritten: total.TableBytesFlushed + total.TableBytesCompacted + m.WAL.BytesWritten,
		WriteStalls:  s.stalls.Load(), OpenSnapshots: m.Snapshots.Count, TablesOnDisk: total.TablesCount,
		TombstonesCount: m.Keys.TombstoneCount,
	}
}

type pebbleSnapshot struct {
	s        *pebble.Snapshot
	lingerer *lingerer
}

func (s pebbleSnapshot) Get(key []byte) ([]byte, error) { return pebbleGet(s.s, key) }
func (s pebbleSnapshot) Has(key []byte) (bool, error)   { return pebbleHas(s.s, key) }
func (s pebbleSnapshot) Iter(lower, upper []byte) (Iterator, error) {
	return pebbleIter(s.s, lower, upper)
}
func (s pebbleSnapshot) Close() error { return s.lingerer.close(s.s) }

func pebbleGet(r pebble.Reader, key []byte) ([]byte, error) {
	value, closer, err := r.Get(key)
	if errors.Is(err, pebble.ErrNotFound) {
		return nil, ErrNotFound
	}
	if err != nil {
		return nil, fmt.Errorf("get key: %w", err)
	}
	own := bytes.Clone(value)
	if own == nil {
		own = []byte{} // an empty value is there
	}
	return own, closer.Close()
}

// pebbleHas asks the filters of all levels. Get leaves out those of the lowest level, where most keys are, because it expects to find its
// key there: for one that is absent it would read a block from the disk.
func pebbleHas(r pebble.Reader, key []byte) (bool, error) {
	it, err := r.NewIter(&pebble.IterOptions{LowerBound: key, UpperBound: append(bytes.Clone(key), 0), UseL6Filters: true})
	if err != nil {
		return false, fmt.Errorf("look for key: %w", err)
	}
	found := it.SeekPrefixGE(key)
	if err := errors.Join(it.Error(), it.Close()); err != nil {
		return false, fmt.Errorf("look for key: %w", err)
	}
	return found, nil
}

// pebbleLogger passes on Pebble's errors as warnings. Its information about flushes and compactions is dropped.
type pebbleLogger struct {
	logger *slog.Logger
	dir    string
	fail   func(error)
}

func (l pebbleLogger) Infof(string, ...any) {}

func (l pebbleLogger) Errorf(format string, args ...any) {
	l.logger.Warn("the key-value store reported an error", "pkg", "kv", "dir", l.dir, "err", fmt.Sprintf(format, args...))
}

// Fatalf is how Pebble reports what it cannot survive. It expects that the process ends here. Should OnFatal not end it, the file system is stopped at
// least, so that nothing wrong becomes durable.
func (l pebbleLogger) Fatalf(format string, args ...any) { l.fail(fmt.Errorf(format, args...)) }
