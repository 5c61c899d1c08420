package sasl

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
)

func TestConcurrentHashesFollowCoresAndMemory(t *testing.T) {
	for memoryKiB, want := range map[int64]int32{0: 8, 1000: 8, 40: 5, 4: 2} {
		synctest.Test(t, func(t *testing.T) {
			h, err := NewHasher(HasherConfig{Concurrent: 8, MemoryBytes: memoryKiB << 10,
				Costs: func() Argon2 { return Argon2{MemoryKiB: 8, Passes: 1, Lanes: 1} }})
			if err != nil {
				t.Fatal(err)
			}
			var started atomic.Int32
			release := make(chan struct{})
			h.count = func() { started.Add(1); <-release }
			for range 20 {
				go h.VerifyNobody(t.Context(), "password")
			}
			synctest.Wait()
			atOnce := started.Load()
			close(release)
			if synctest.Wait(); atOnce != want || started.Load() != 20 {
				t.Errorf("%d KiB: %d hashes at once and %d in all, want %d and 20", memoryKiB, atOnce, started.Load(), want)
			}
		})
	}
}
