package task

import (
	"context"
	"errors"
	"sync"
	"time"
)

// leaderPoll is how often a running leader job checks that the node is still the leader.
const leaderPoll = 100 * time.Millisecond

// maxReported bounds the errors that ForEach returns, and with them the length of a log line.
const maxReported = 10

// Sleep waits for d. It reports false if ctx ends first, or has already ended.
func Sleep(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return ctx.Err() == nil
	case <-ctx.Done():
		return false
	}
}

// Wake signals the loop that receives from c, unless a signal is pending already. It never blocks.
func Wake(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// Every waits for interval, as Tick does, and calls job, again and again until ctx ends. The
// interval is the pause between two calls, so calls of a slow job never pile up.
func Every(ctx context.Context, interval time.Duration, job func(context.Context)) {
	for Tick(ctx, interval) {
		job(ctx)
	}
}

// OnLeader is Every for a job that only the leader runs, as WhileLeader does. It passes the job's
// errors to failed.
func OnLeader(ctx context.Context, interval time.Duration, isLeader func() bool, job func(context.Context) error, failed func(error)) {
	Every(ctx, interval, func(ctx context.Context) {
		if err := WhileLeader(ctx, isLeader, job); err != nil {
			failed(err)
		}
	})
}

// WhileLeader runs job once if this node is the leader, and cancels it when leadership is lost.
// It returns the job's error, or nil if the job was cancelled: the next leader repeats the work.
func WhileLeader(ctx context.Context, isLeader func() bool, job func(context.Context) error) error {
	if !isLeader() {
		return nil
	}
	var watcher sync.WaitGroup
	defer watcher.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	watcher.Go(func() {
		for Sleep(ctx, leaderPoll) && isLeader() {
		}
		cancel()
	})
	if err := job(ctx); ctx.Err() == nil {
		return err
	}
	return nil
}

// ForEach calls do for each item until ctx ends. One item's failure does not end the round; the
// first few errors are returned together.
func ForEach[T any](ctx context.Context, items []T, do func(T) error) error {
	var errs []error
	for _, item := range items {
		if ctx.Err() != nil {
			return errors.Join(append(errs, ctx.Err())...)
		}
		if err := do(item); err != nil && len(errs) < maxReported {
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}
