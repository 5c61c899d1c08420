package sasl

import (
	"net/netip"
	"testing"
)

var office = netip.MustParseAddr("192.0.2.7")

func TestPeopleBehindOneAddressHavePlacesOfTheirOwn(t *testing.T) {
	p := NewPlaces[int]()
	for account := range 10 {
		for i := range 3 {
			l := p.Enter(office, 2)
			if l == nil {
				t.Fatalf("account %d, connection %d: no place", account, i)
			}
			if l.LogIn(account, 2) != (i < 2) {
				t.Errorf("account %d, connection %d", account, i)
			}
			if i == 2 {
				l.Leave()
			}
		}
	}
	first := p.Enter(office, 2)
	if first == nil || p.Enter(office, 2) == nil || p.Enter(office, 2) != nil {
		t.Error("two strangers have a place, and not three")
	}
	if p.Enter(netip.MustParseAddr("192.0.2.8"), 2) == nil {
		t.Error("another address is refused")
	}
	first.Leave()
	first.Leave()
	if p.Enter(office, 2) == nil || p.Enter(office, 2) != nil {
		t.Error("who leaves makes room for one, however often he says so")
	}
}

func TestLimitOfAnAddressGrowsWithItsAccounts(t *testing.T) {
	const limit, accounts = 100, 667
	p := NewPlaces[int]()
	expectRoom := func(from netip.Addr, want int) {
		t.Helper()
		got := 0
		for l := p.Enter(from, limit); l != nil; l = p.Enter(from, limit) {
			defer l.Leave()
			got++
		}
		if got != want {
			t.Errorf("%s has room for %d unauthenticated connections, want %d", from, got, want)
		}
	}
	var sessions []*Place[int]
	for i := range 3 * accounts { // further sessions of an account add nothing
		sessions = append(sessions, p.Enter(office, limit))
		sessions[i].LogIn(i%accounts, limit)
	}
	expectRoom(office, accounts)
	expectRoom(office.Next(), limit)
	for _, l := range sessions {
		l.Leave()
	}
	expectRoom(office, limit)
	if len(p.accounts) != 0 {
		t.Errorf("still counted: %v", p.accounts)
	}
}

func TestPlacesOfIPv6AndLoopback(t *testing.T) {
	p := NewPlaces[int]()
	if p.Enter(netip.MustParseAddr("2001:db8::1"), 1) == nil || p.Enter(netip.MustParseAddr("2001:db8::2"), 1) != nil {
		t.Error("a /64 is one client")
	}
	for range 3 {
		if l := p.Enter(netip.MustParseAddr("::ffff:127.0.0.1"), 1); l == nil || !l.LogIn(1, 1) {
			t.Error("this host is refused")
		}
	}
}

// An account may log in anew on the same connection, as another one, too; nothing stays behind.
func TestPlacesAreGivenBack(t *testing.T) {
	p := NewPlaces[int]()
	l := p.Enter(office, 1)
	for _, account := range []int{1, 1, 2} {
		if !l.LogIn(account, 1) {
			t.Error("its own place is in its way")
		}
	}
	l.Leave()
	if len(p.taken) != 0 {
		t.Errorf("%v stay taken", p.taken)
	}
	if l.LogIn(1, 1); len(p.taken) != 0 {
		t.Error("a connection that has ended takes a place")
	}
}
