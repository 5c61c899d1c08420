package process

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

const (
	// garbagePercent lets garbage grow to twice the live heap. A node's live heap is small, so this
	// costs an idle node about 2 MiB and saves about 5% of CPU time under load.
	garbagePercent = 200
	// mostGarbageBytes caps the garbage of a busy node, unless the live heap is larger.
	mostGarbageBytes = 160 << 20
	// cacheGarbagePercent applies to the block cache, which is on the same heap and would otherwise
	// take three times its size. Blocks contain no pointers, so they are cheap to collect.
	cacheGarbagePercent = 12
)

// PaceCollector adjusts the GC percentage after each collection, unless GOGC is set.
func PaceCollector(cacheBytes func() int64) {
	if os.Getenv("GOGC") != "" {
		return
	}
	debug.SetGCPercent(garbagePercent)
	afterEachCollection(func() { debug.SetGCPercent(gcPercent(liveHeap(), cacheBytes())) })
}

// gcPercent returns the GC percentage for a live heap of which cache bytes are the block cache.
func gcPercent(live, cache int64) int {
	cache = min(cache, live)
	if live == 0 {
		return garbagePercent
	}
	other := live - cache
	garbage := min(other*garbagePercent/100, max(other, mostGarbageBytes))
	return int((garbage*100 + cache*cacheGarbagePercent) / live)
}

// baseBytes is the memory that the Go runtime may use besides the cache and the budget for
// requests. The limit is soft, so it leaves a margin to the 400 MiB of docs/setup.md.
const baseBytes = 256 << 20

// LimitHeap makes the collector run early enough that garbage does not take the node beyond the
// memory that the manual promises, unless GOMEMLIMIT is set.
func LimitHeap(budgetBytes int64, cacheBytes func() int64) {
	if os.Getenv("GOMEMLIMIT") != "" {
		return
	}
	limit := func() {
		live := liveHeap() + runtimeBytes("/memory/classes/heap/stacks:bytes")
		debug.SetMemoryLimit(memoryLimit(live, cacheBytes(), budgetBytes))
	}
	limit()
	afterEachCollection(limit)
}

// memoryLimit returns the runtime's soft limit. It stays well above the memory in use, for example
// by very many connections: a limit that cannot be met would have the collector run all the time.
func memoryLimit(live, cache, budget int64) int64 {
	other := max(0, live-cache)
	return cache + cache*cacheGarbagePercent/100 + max(baseBytes+budget, other+other/3)
}

// liveHeap returns the bytes in use after the last collection.
func liveHeap() int64 { return runtimeBytes("/gc/heap/live:bytes") }

func runtimeBytes(metric string) int64 {
	s := []metrics.Sample{{Name: metric}}
	metrics.Read(s)
	if s[0].Value.Kind() != metrics.KindUint64 {
		return 0 // the runtime lacks this metric
	}
	return int64(s[0].Value.Uint64())
}

// afterEachCollection calls f after every garbage collection.
func afterEachCollection(f func()) {
	type sentinel struct{ _ [32]byte } // too large to share an allocation, which would keep it alive
	runtime.AddCleanup(new(sentinel), func(f func()) {
		f()
		afterEachCollection(f)
	}, f)
}
