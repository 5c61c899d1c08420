package node

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

const (
	// garbagePercent lets garbage grow to twice of what is in use, instead of to as much. A node has little in use, so that costs an idle one some
	// 2 MiB, and saves about a twentieth of the processor's time under load (docs/performance.md).
	garbagePercent = 200
	// mostGarbageBytes is where that ends: a busy node lets garbage grow to this, or to as much as is in use if that is more.
	mostGarbageBytes = 160 << 20
	// cacheGarbagePercent is the same for the cache of blocks, which lies on the same heap and would take three times its size. Blocks hold no
	// pointers, so that a collection costs little for them; it still looks at each.
	cacheGarbagePercent = 12
)

// paceCollector sets after each garbage collection how much garbage may come before the next. GOGC, where it is set, holds.
func paceCollector(cacheBytes func() int64) {
	if os.Getenv("GOGC") != "" {
		return
	}
	debug.SetGCPercent(garbagePercent)
	afterEachCollection(func() { debug.SetGCPercent(gcPercent(liveHeap(), cacheBytes())) })
}

// gcPercent is what of the whole heap may be garbage, when so many bytes of it are in use, and so many of these are the cache's.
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

// limitHeap makes the collector run early enough that garbage does not take the node beyond the
// memory that the manual promises. GOMEMLIMIT, where it is set, holds.
func limitHeap(budgetBytes int64, cacheBytes func() int64) {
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

// liveHeap is what the last collection found in use.
func liveHeap() int64 { return runtimeBytes("/gc/heap/live:bytes") }

func runtimeBytes(metric string) int64 {
	s := []metrics.Sample{{Name: metric}}
	metrics.Read(s)
	if s[0].Value.Kind() != metrics.KindUint64 {
		return 0 // a runtime that does not tell
	}
	return int64(s[0].Value.Uint64())
}

// afterEachCollection calls f whenever a collection found that nobody uses an object that was made for this alone.
func afterEachCollection(f func()) {
	type sentinel struct{ _ [32]byte } // too large to share its memory with others, which would keep it
	runtime.AddCleanup(new(sentinel), func(f func()) {
		f()
		afterEachCollection(f)
	}, f)
}
