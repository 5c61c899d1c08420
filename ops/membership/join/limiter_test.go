package join

import (
	"net"
	"net/netip"
	"testing"
	"time"
)

func TestJoinsAreCountedByTheirNetwork(t *testing.T) {
	l := NewLimiter()
	now := time.Unix(1, 0)
	at := func(ip string) net.Addr { return &net.TCPAddr{IP: net.ParseIP(ip), Port: 4000} }
	for range joinBurst {
		if !l.allow(at("2001:db8::1"), now) {
			t.Fatal("too few tries")
		}
	}
	for ip, want := range map[string]bool{"2001:db8::1": false, "2001:db8::2": false, "2001:db8:0:1::1": true, "192.0.2.1": true} {
		if got := l.allow(at(ip), now); got != want {
			t.Errorf("%s may try: %v", ip, got)
		}
	}
	if now = now.Add(joinEvery); !l.allow(at("2001:db8::1"), now) || l.allow(at("2001:db8::1"), now) {
		t.Error("one more after some time, and not two")
	}
}

func TestJoinLimiterIsBounded(t *testing.T) {
	l := NewLimiter()
	now := time.Unix(1, 0)
	ip := netip.MustParseAddr("10.0.0.0")
	next := func() net.Addr { ip = ip.Next(); return net.TCPAddrFromAddrPort(netip.AddrPortFrom(ip, 1)) }
	for range maxJoinNetworks {
		if !l.allow(next(), now) {
			t.Fatal("there is room")
		}
	}
	if l.allow(next(), now) || l.tries.Len() > maxJoinNetworks {
		t.Errorf("%d are remembered", l.tries.Len())
	}
	if !l.allow(next(), now.Add(joinEvery)) || l.tries.Len() != 1 {
		t.Errorf("of those that rested %d are remembered", l.tries.Len())
	}
}
