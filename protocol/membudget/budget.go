package membudget

import (
	"sync"
	"sync/atomic"

	"github.com/quorumail/quorumail/store"
)

// Budget is the memory for all requests of a node.
type Budget struct {
	sizeBytes   int64
	cache       atomic.Pointer[Cache]
	addedCaches atomic.Pointer[[]Cache] // replaced under mu

	mu        sync.Mutex
	usedBytes int64                        // guarded by mu, as all below
	accounts  map[store.AccountID]*account // those that hold memory or wait for it
	waiters   []*waiter                    // Invariant: none of them fits.
	counts    counts
}

// account is the leases of one account. Budget.mu guards it.
type account struct {
	heldBytes int64
	leases    map[*Lease]struct{}
}

// The errors of a lease that cannot grow. Their texts are fit for clients.
var (
	// ErrBusy wraps store.ErrUnavailable: the same request may succeed later.
	ErrBusy error = &refusal{"the server is low on memory: try again later", store.ErrUnavailable}
	// ErrTooLarge wraps store.ErrTooLarge: the request needs more than any request may hold.
	ErrTooLarge error = &refusal{"the request needs too much memory: request less data at a time", store.ErrTooLarge}
)

type refusal struct {
	text  string
	class error
}

func (r *refusal) Error() string { return r.text }
func (r *refusal) Unwrap() error { return r.class }

// New returns a budget of the given size.
func New(sizeBytes int64) *Budget {
	return &Budget{sizeBytes: sizeBytes, accounts: map[store.AccountID]*account{}}
}

// Size returns the size of the budget in bytes.
func (b *Budget) Size() int64 { return b.sizeBytes }

// Used returns the bytes that all leases hold.
func (b *Budget) Used() int64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.usedBytes
}

// requestBytes is the most that one lease may hold.
func (b *Budget) requestBytes() int64 { return b.sizeBytes / 2 }

// lightBytes is the most that an account may hold and still use the reserve.
func (b *Budget) lightBytes() int64 { return b.sizeBytes / 32 }

// nodeLimit returns how much all leases together may hold after l has grown by n.
func (b *Budget) nodeLimit(l *Lease, n int64) int64 {
	if l.account.heldBytes+n <= b.lightBytes() {
		return b.sizeBytes
	}
	return b.sizeBytes - b.sizeBytes/8
}

// nodeShortage returns how much any leases must release before l can grow by n.
func (b *Budget) nodeShortage(l *Lease, n int64) int64 {
	return max(0, b.usedBytes+n-b.nodeLimit(l, n))
}

// accountShortage returns how much the account's own leases must release before l can grow by n.
func (b *Budget) accountShortage(l *Lease, n int64) int64 {
	over := l.account.heldBytes + n - b.sizeBytes/6
	if over <= 0 {
		return 0
	}
	var largestOther int64
	for other := range l.account.leases {
		if other != l {
			largestOther = max(largestOther, other.heldBytes)
		}
	}
	if l.heldBytes >= largestOther {
		return 0
	}
	return max(0, over-max(largestOther, l.heldBytes+n))
}

func (b *Budget) fits(l *Lease, n int64) bool {
	return b.nodeShortage(l, n) == 0 && b.accountShortage(l, n) == 0
}

// add changes what a lease holds. It needs b.mu.
func (b *Budget) add(l *Lease, n int64) {
	l.heldBytes += n
	l.account.heldBytes += n
	b.usedBytes += n
}

// join enters a lease into its account. It needs b.mu.
func (b *Budget) join(l *Lease) {
	if l.account != nil {
		return
	}
	if l.account = b.accounts[l.owner]; l.account == nil {
		l.account = &account{leases: map[*Lease]struct{}{}}
		b.accounts[l.owner] = l.account
	}
	l.account.leases[l] = struct{}{}
}

// leaveIfIdle forgets a lease that neither holds nor waits. It needs b.mu.
func (b *Budget) leaveIfIdle(l *Lease) {
	if l.account == nil || l.heldBytes > 0 || l.waits > 0 {
		return
	}
	if delete(l.account.leases, l); len(l.account.leases) == 0 {
		delete(b.accounts, l.owner)
	}
	l.account = nil
}
