// Package bodytest simulates an object store for the tests of code that reads message bodies.
package bodytest

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/store"
)

// Timeout is how long replica.OpenBody takes to fail when the object store hangs.
const Timeout = 15 * time.Second

// Remote is an object store. The zero value works.
type Remote struct {
	Down     atomic.Bool  // requests fail at once
	Hanging  atomic.Bool  // requests fail after Timeout; for tests that use package synctest
	Requests atomic.Int64 // counts them, failed ones too
}

// Fetch is what a fake OpenBody calls for a body that is not local. It returns the error that
// replica.OpenBody would.
func (r *Remote) Fetch(ctx context.Context) error {
	if ctx.Err() != nil {
		return store.Errorf(store.ErrUnavailable, "fetch body: %v", ctx.Err())
	}
	r.Requests.Add(1)
	if r.Hanging.Load() {
		task.Sleep(ctx, Timeout)
	} else if !r.Down.Load() {
		return nil
	}
	return store.Errorf(store.ErrUnavailable, "fetch body: the object store does not answer")
}
