package process

import (
	"runtime"
	"testing"
)

func TestCacheDoesNotTripleTheHeap(t *testing.T) {
	const mib = 1 << 20
	for _, tc := range []struct{ live, cache, want int64 }{
		{0, 0, 200 * mib}, // before the first collection: a percentage
		{50 * mib, 0, 100 * mib},
		{120 * mib, 0, 160 * mib},
		{500 * mib, 0, 500 * mib},
		{1050 * mib, 1000 * mib, 220 * mib},
		{50 * mib, 60 * mib, 6 * mib}, // the cache grew since the collection
	} {
		percent := int64(gcPercent(tc.live, tc.cache))
		garbage := tc.live * percent / 100
		if tc.live == 0 {
			garbage = percent * mib
		}
		if garbage < tc.want*9/10 || garbage > tc.want {
			t.Errorf("with %d in use, %d of it by the cache, garbage may take %d, want %d", tc.live, tc.cache, garbage, tc.want)
		}
	}
}

func TestAfterEachCollection(t *testing.T) {
	called := make(chan struct{}, 1)
	afterEachCollection(func() {
		select {
		case called <- struct{}{}:
		default: // the test has ended
		}
	})
	for range 3 {
		runtime.GC()
		<-called
	}
}

func TestMemoryLimitStaysAboveWhatIsInUse(t *testing.T) {
	const mib = 1 << 20
	for _, tc := range []struct{ live, cache, want int64 }{
		{50 * mib, 0, 456 * mib},
		{400 * mib, 100 * mib, 568 * mib},
		{900 * mib, 0, 1200 * mib},
	} {
		if got := memoryLimit(tc.live, tc.cache, 200*mib); got != tc.want {
			t.Errorf("with %d in use, %d of it by the cache, the limit is %d, want %d", tc.live, tc.cache, got, tc.want)
		}
	}
}
