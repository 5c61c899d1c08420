package task

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestEveryPausesBetweenCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		start := time.Now()
		var calls []time.Duration
		Every(ctx, 2*time.Second, func(ctx context.Context) {
			calls = append(calls, time.Since(start)/time.Second)
			Sleep(ctx, time.Second)
		})
		if !slices.Equal(calls, []time.Duration{2, 5, 8}) {
			t.Errorf("called at seconds %d", calls)
		}
		if Sleep(ctx, 0) {
			t.Error("Sleep reports true for a context that has ended")
		}
	})
}

func TestLeaderJobIsCancelledWhenLeadershipIsLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var leader atomic.Bool
		var started, running atomic.Int32
		go OnLeader(t.Context(), time.Second, leader.Load, func(ctx context.Context) error {
			started.Add(1)
			running.Add(1)
			defer running.Add(-1)
			<-ctx.Done()
			return ctx.Err()
		}, func(err error) { t.Errorf("cancellation was reported as a failure: %v", err) })
		for _, step := range []struct {
			leader           bool
			started, running int32
		}{{false, 0, 0}, {true, 1, 1}, {false, 1, 0}, {true, 2, 1}} {
			leader.Store(step.leader)
			Sleep(t.Context(), time.Minute+time.Millisecond)
			if started.Load() != step.started || running.Load() != step.running {
				t.Fatalf("%+v: started %d, running %d", step, started.Load(), running.Load())
			}
		}
	})
}

func TestLeaderJobContinuesAfterAFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 3500*time.Millisecond)
		defer cancel()
		failures := 0
		OnLeader(ctx, time.Second, func() bool { return true }, func(context.Context) error { return errors.New("disk full") },
			func(error) { failures++ })
		if failures != 3 {
			t.Errorf("%d failures were reported, want 3", failures)
		}
	})
}

func TestForEachSurvivesFailuresButNotCancellation(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	bad := errors.New("bad item")
	var seen []int
	err := ForEach(ctx, []int{1, 2, 3}, func(n int) error {
		if seen = append(seen, n); n == 1 {
			return bad
		}
		cancel()
		return nil
	})
	if !slices.Equal(seen, []int{1, 2}) || !errors.Is(err, bad) || !errors.Is(err, context.Canceled) {
		t.Errorf("visited %v, error %v", seen, err)
	}
}
