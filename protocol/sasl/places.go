package sasl

import (
	"net/netip"
	"sync"

	"github.com/quorumail/quorumail/internal/ratelimit"
)

// Places counts the open connections of clients: those that did not log in by the address that they come from (IPv6: the /64), the others by account A and
// address. So strangers stay bounded, and people who share an address do not take each other's places. This host itself is never refused. Make it with NewPlaces.
type Places[A comparable] struct {
	mu       sync.Mutex
	taken    map[owner[A]]int     // guarded by mu; no zeros
	accounts map[netip.Prefix]int // how many have a place, by address; guarded by mu; no zeros
}

// owner is whose a place is.
type owner[A comparable] struct {
	from     netip.Prefix
	loggedIn bool
	account  A
}

// NewPlaces makes one without connections.
func NewPlaces[A comparable]() *Places[A] {
	return &Places[A]{taken: map[owner[A]]int{}, accounts: map[netip.Prefix]int{}}
}

// Place is that of one connection.
type Place[A comparable] struct {
	of       *Places[A]
	loopback bool
	owner    owner[A] // guarded by of.mu
	left     bool     // guarded by of.mu
}

// accountsPerLimit is the size of the largest office to which the limit of Enter applies unscaled.
const accountsPerLimit = 100

// Enter takes a place for a new connection. It returns nil if the address already has limit
// unauthenticated connections. If more than 100 accounts are logged in from the address, the limit
// grows in proportion: when another node fails, as many of their colleagues connect at once.
func (p *Places[A]) Enter(remote netip.Addr, limit int) *Place[A] {
	l := &Place[A]{of: p, loopback: remote.Unmap().IsLoopback(), owner: owner[A]{from: ratelimit.Network(remote)}}
	p.mu.Lock()
	defer p.mu.Unlock()
	limit = max(limit, limit*p.accounts[l.owner.from]/accountsPerLimit)
	if !l.loopback && p.taken[l.owner] >= limit {
		return nil
	}
	p.taken[l.owner]++
	return l
}

// LogIn makes the place an account's; false: the account has limit of them from that address, and the place stays what it was.
func (l *Place[A]) LogIn(account A, limit int) bool {
	l.of.mu.Lock()
	defer l.of.mu.Unlock()
	next := owner[A]{l.owner.from, true, account}
	if l.left || next == l.owner {
		return true
	}
	if !l.loopback && l.of.taken[next] >= limit {
		return false
	}
	l.of.release(l.owner)
	if l.of.taken[next]++; l.of.taken[next] == 1 {
		l.of.accounts[next.from]++
	}
	l.owner = next
	return true
}

// Account returns the account that has logged in on the place, if any.
func (l *Place[A]) Account() (account A, ok bool) {
	l.of.mu.Lock()
	defer l.of.mu.Unlock()
	return l.owner.account, l.owner.loggedIn
}

// Leave gives the place back. It may be called again.
func (l *Place[A]) Leave() {
	l.of.mu.Lock()
	defer l.of.mu.Unlock()
	if !l.left {
		l.left = true
		l.of.release(l.owner)
	}
}

// release needs p.mu.
func (p *Places[A]) release(o owner[A]) {
	if p.taken[o]--; p.taken[o] > 0 {
		return
	}
	delete(p.taken, o)
	if !o.loggedIn {
		return
	}
	if p.accounts[o.from]--; p.accounts[o.from] == 0 {
		delete(p.accounts, o.from)
	}
}
