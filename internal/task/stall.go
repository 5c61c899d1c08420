package task

import (
	"context"
	"errors"
	"time"
)

type progressKey struct{}

// WithStallTimeout returns a context that ends when Progress has not been called for d. It limits work
// whose duration grows with the store. Its error is then context.DeadlineExceeded.
func WithStallTimeout(ctx context.Context, d time.Duration) (context.Context, context.CancelFunc) {
	inner, cancel := context.WithCancelCause(ctx)
	timer := time.AfterFunc(d, func() { cancel(context.DeadlineExceeded) })
	progress := func() {
		timer.Reset(d)
		Progress(ctx)
	}
	return stallContext{context.WithValue(inner, progressKey{}, progress)}, func() { timer.Stop(); cancel(nil) }
}

type stallContext struct{ context.Context }

func (c stallContext) Err() error {
	if errors.Is(context.Cause(c.Context), context.DeadlineExceeded) {
		return context.DeadlineExceeded
	}
	return c.Context.Err()
}

// Progress postpones the end of every WithStallTimeout that ctx derives from.
func Progress(ctx context.Context) {
	if progress, ok := ctx.Value(progressKey{}).(func()); ok {
		progress()
	}
}
