package bodywait

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/quorumail/quorumail/store"
)

const (
	// limit is more than one timeout of the object store, so that a single damaged body does not
	// keep the others from being read.
	limit = 20 * time.Second
	// pause is how long a failure counts, and so how long a spent Budget opens only local bodies.
	pause = time.Minute
)

var (
	// ErrUnavailable is store.ErrUnavailable for one body. The rest of the cluster may be working.
	ErrUnavailable = store.Errorf(store.ErrUnavailable, "the message body is temporarily unavailable")
	// ErrNotLocal is the ErrUnavailable of Local.
	ErrNotLocal = fmt.Errorf("%w: it is not on this node", ErrUnavailable)
)

// Opener is the OpenBody method of a store.
type Opener[Body any] func(context.Context, store.BodyID) (Body, error)

// Local opens a body only if it is on this node.
func Local[Body any](ctx context.Context, open Opener[Body], id store.BodyID) (Body, error) {
	ended, cancel := context.WithCancel(ctx)
	cancel()
	body, err := open(ended, id)
	if ctx.Err() == nil && (errors.Is(err, store.ErrUnavailable) || errors.Is(err, context.Canceled)) {
		err = ErrNotLocal
	}
	return body, err
}

// Budget adds up the time that failed attempts to open a body have taken. The zero value is ready,
// and it is safe for concurrent use.
type Budget struct {
	mu          sync.Mutex
	spent       time.Duration // guarded by mu
	lastFailure time.Time     // guarded by mu
}

// Open opens a body. While the budget is spent, it is Local. A nil budget is never spent. An error
// that is a store.ErrUnavailable becomes an ErrUnavailable, and nothing else.
func Open[Body any](ctx context.Context, b *Budget, open Opener[Body], id store.BodyID) (Body, error) {
	if b != nil && b.isSpent() {
		return Local(ctx, open, id)
	}
	began := time.Now()
	body, err := open(ctx, id)
	if !errors.Is(err, store.ErrUnavailable) {
		return body, err
	}
	if b != nil && !errors.Is(ctx.Err(), context.Canceled) {
		b.charge(time.Since(began))
	}
	return body, fmt.Errorf("%w: %v", ErrUnavailable, err)
}

func (b *Budget) isSpent() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.spent >= limit && time.Since(b.lastFailure) < pause
}

func (b *Budget) charge(d time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if time.Since(b.lastFailure)-d >= pause {
		b.spent = 0
	}
	b.spent, b.lastFailure = b.spent+d, time.Now()
}
