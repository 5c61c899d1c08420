package dedup

import "testing"

func TestWindow(t *testing.T) {
	f := Filter[string]{}
	for _, tc := range []struct {
		number uint64
		first  bool
	}{{1, true}, {1, false}, {3, true}, {2, true}, {2, false}, {3, false}, {66, true}, {3, false}, {4, true}, {2, false}, {500, true}, {66, false}, {499, true}, {500, false}} {
		if got := f.IsNew("sender", tc.number); got != tc.first {
			t.Errorf("%d: %v", tc.number, got)
		}
	}
	if !f.IsNew("another sender", 500) {
		t.Error("two senders share a window")
	}
}
