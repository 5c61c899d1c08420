package kv

import (
	"math"
	"testing"
)

func TestOpenTablesFollowTheFileLimit(t *testing.T) {
	for limit, want := range map[uint64]int{64: 1, 1024: 1, 20_000: 4, 262_144: 16, math.MaxUint64: 16} {
		if got := shares(limit); got != want {
			t.Errorf("a limit of %d files gives %d shares, want %d", limit, got, want)
		}
	}
}
