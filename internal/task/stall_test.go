package task

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestStallTimeoutEndsOnlyWorkWithoutProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		outer, cancel := WithStallTimeout(t.Context(), time.Minute)
		defer cancel()
		ctx, cancel := WithStallTimeout(outer, time.Hour)
		defer cancel()
		for range 200 {
			if !Sleep(ctx, 59*time.Second) {
				t.Fatal("it ended despite progress")
			}
			Progress(ctx)
		}
		last := time.Now()
		if <-ctx.Done(); time.Since(last) != time.Minute || !errors.Is(ctx.Err(), context.DeadlineExceeded) {
			t.Errorf("it ended after %v: %v", time.Since(last), ctx.Err())
		}
	})
}
