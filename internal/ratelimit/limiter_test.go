package ratelimit

import (
	"net"
	"net/netip"
	"testing"
	"time"
)

var start = time.Unix(1, 0)

// drain returns how many requests key may make at once.
func drain(l *Limiter[int], key int, now time.Time) (n int) {
	for l.Allow(key, now) {
		n++
	}
	return n
}

func TestEachKeyHasItsOwnBucket(t *testing.T) {
	l := New[int](Config{Rate: 1, Burst: 3})
	first, other, later := drain(l, 1, start), drain(l, 2, start), drain(l, 1, start.Add(time.Second))
	if first != 3 || other != 3 || later != 1 {
		t.Errorf("allowed %d, %d for another key and %d a second later; want 3, 3, 1", first, other, later)
	}
	if l.Allow(3, start.Add(time.Minute)); l.Len() != 1 {
		t.Errorf("%d buckets after the others refilled, want 1", l.Len())
	}
}

func TestFullTableRejectsNewKeys(t *testing.T) {
	l := New[int](Config{Rate: 1, Burst: 10, MaxKeys: 2})
	l.Allow(1, start)
	drain(l, 2, start)
	if l.Allow(3, start) || l.Len() != 2 {
		t.Errorf("a full table took a new key and has %d buckets", l.Len())
	}
	later := start.Add(time.Second)
	if !l.Allow(3, later) {
		t.Error("a refilled bucket did not make room")
	}
	if n := drain(l, 2, later); n != 1 {
		t.Errorf("the drained key has %d tokens, want 1", n)
	}
}

func TestFullTableSharesOneBucket(t *testing.T) {
	l := New[int](Config{Rate: 1, Burst: 3, MaxKeys: 1, ShareOverflow: true})
	l.Allow(1, start)
	if a, b, own := drain(l, 2, start), drain(l, 3, start), drain(l, 1, start); a != 3 || b != 0 || own != 2 {
		t.Errorf("new keys got %d and %d, the known key %d; want 3, 0, 2", a, b, own)
	}
}

func TestAcquireLimitsActiveRequests(t *testing.T) {
	l := New[int](Config{Rate: 1, Burst: 2, MaxActive: 2, MaxActivePerKey: 1})
	admitted := func(key int, now time.Time) bool { _, ok := l.Acquire(key, now); return ok }
	release, _ := l.Acquire(1, start)
	if same, second, third := admitted(1, start), admitted(2, start), admitted(3, start); same || !second || third {
		t.Errorf("admitted the same key: %v, a second: %v, a third: %v", same, second, third)
	}
	release()
	if n := drain(l, 1, start); n != 1 {
		t.Errorf("%d tokens left, want 1: a rejected request takes none", n)
	}
	if later := start.Add(time.Hour); admitted(2, later) || !admitted(3, later) {
		t.Error("a sweep changed the count of active requests")
	}
}

func TestSetRateRefillsOnlyOnChange(t *testing.T) {
	l := New[int](Config{Rate: 1, Burst: 2})
	drain(l, 1, start)
	if l.SetRate(1, 2); l.Allow(1, start) {
		t.Error("the same rate refilled the bucket")
	}
	if l.SetRate(2, 5); drain(l, 1, start) != 5 {
		t.Error("the new burst size is not in effect")
	}
}

func TestNetwork(t *testing.T) {
	for addr, want := range map[string]string{
		"192.0.2.1":        "192.0.2.1/32",
		"::ffff:192.0.2.1": "192.0.2.1/32",
		"2001:db8::ffff:1": "2001:db8::/64",
		"2001:db8:0:1::1":  "2001:db8:0:1::/64",
		"fe80::1%eth0":     "fe80::/64",
	} {
		if got := Network(netip.MustParseAddr(addr)); got.String() != want {
			t.Errorf("Network(%s) = %s, want %s", addr, got, want)
		}
	}
	if got := Network(AddrPort(&net.UnixAddr{Name: "socket"}).Addr()); got != (netip.Prefix{}) {
		t.Errorf("a Unix socket has the network %s", got)
	}
}
