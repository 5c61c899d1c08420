package membudget

import (
	"context"

	"github.com/quorumail/quorumail/store"
)

// Lease is the memory that one request holds.
type Lease struct {
	budget *Budget
	owner  store.AccountID
	done   <-chan struct{} // ends waiting
	client clientWait

	// Guarded by budget.mu:
	account   *account // nil while the lease neither holds nor waits
	heldBytes int64
	waits     int  // goroutines that wait to grow it
	refused   bool // it was refused once and does not wait again
}

type leaseKey struct{}

// Lease opens an empty lease for an account, and returns a context that carries it. The lease
// stops waiting when ctx ends. The caller must release it.
func (b *Budget) Lease(ctx context.Context, owner store.AccountID) (context.Context, *Lease) {
	if b == nil {
		return ctx, nil
	}
	l := &Lease{budget: b, owner: owner, done: ctx.Done()}
	return context.WithValue(ctx, leaseKey{}, l), l
}

// From returns the lease that a context carries, or nil.
func From(ctx context.Context) *Lease {
	l, _ := ctx.Value(leaseKey{}).(*Lease)
	return l
}

// Grow adds n bytes to the lease, waiting if necessary. Its errors are ErrBusy and ErrTooLarge.
func (l *Lease) Grow(n int64) error {
	_, err := l.grow(n, false)
	return err
}

// grow returns how much it added. If capped, that may be less than n: see Scratch.
func (l *Lease) grow(n int64, capped bool) (int64, error) {
	if l == nil || n <= 0 {
		return 0, nil
	}
	b := l.budget
	b.mu.Lock()
	if capped {
		n = min(n, b.requestBytes()/4*3-l.heldBytes)
	}
	w, err := b.request(l, n)
	used := b.usedBytes
	b.mu.Unlock()
	if w != nil {
		err = b.wait(w)
		used = b.Used()
	}
	if err != nil {
		return 0, err
	}
	b.trimCache(used)
	return max(n, 0), nil
}

// Held returns the bytes that the lease holds.
func (l *Lease) Held() int64 {
	if l == nil {
		return 0
	}
	l.budget.mu.Lock()
	defer l.budget.mu.Unlock()
	return l.heldBytes
}

// Shrink gives n bytes back.
func (l *Lease) Shrink(n int64) {
	if n > 0 {
		l.change(func(held int64) int64 { return max(0, held-n) })
	}
}

// Settle makes the lease hold exactly n bytes, without waiting. It replaces estimates with what a
// finished step has left in memory. That memory exists already, so it may overdraw the budget.
func (l *Lease) Settle(n int64) { l.change(func(int64) int64 { return n }) }

// Release gives everything back.
func (l *Lease) Release() { l.Settle(0) }

func (l *Lease) change(to func(held int64) int64) {
	if l == nil {
		return
	}
	b := l.budget
	b.mu.Lock()
	defer b.mu.Unlock()
	if n := to(l.heldBytes) - l.heldBytes; n != 0 {
		b.join(l)
		b.add(l, n)
		b.dispatch()
		b.leaveIfIdle(l)
	}
}

// Scratch is the part of a lease that one step of a request works in. It is for one goroutine.
//
// Scratch is for needs that have a bound of their own, such as the size of a mailbox or a message,
// and that must not be refused for being large. It therefore never takes its lease beyond three
// quarters of what a request may hold. At most two such requests run on a node at a time.
type Scratch struct {
	lease              *Lease
	needBytes, granted int64
}

// Scratch returns an empty Scratch of the lease.
func (l *Lease) Scratch() Scratch { return Scratch{lease: l} }

// Need grows the scratch space to n bytes, unless it has as many. Its error is ErrBusy.
func (s *Scratch) Need(n int64) error {
	if n <= s.needBytes {
		return nil
	}
	got, err := s.lease.grow(n-s.granted, true)
	if err == nil {
		s.needBytes, s.granted = n, s.granted+got
	}
	return err
}

// Keep gives back all but n bytes.
func (s *Scratch) Keep(n int64) {
	s.lease.Shrink(s.granted - n)
	s.needBytes, s.granted = min(s.needBytes, n), min(s.granted, n)
}

// Release gives everything back. The Scratch can be used again.
func (s *Scratch) Release() { s.Keep(0) }
