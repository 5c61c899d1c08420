package task

import (
	"context"
	"time"
)

// TickInterval is the distance between the ticks that periodic jobs share. Waking an idle process
// costs far more CPU time than most jobs do, so the jobs all wake together.
const TickInterval = 250 * time.Millisecond

// Aligned returns the time until the last shared tick within d, or d if that is shorter than
// TickInterval. The result is positive if d is, and never more than d, so a job is never late.
func Aligned(d time.Duration) time.Duration {
	if d < TickInterval {
		return d
	}
	return d - time.Duration(time.Now().Add(d).Nanosecond())%TickInterval
}

// Tick is Sleep for a periodic job: it waits for Aligned(d).
func Tick(ctx context.Context, d time.Duration) bool { return Sleep(ctx, Aligned(d)) }
