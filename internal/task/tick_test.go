package task

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestTickEndsOnASharedTickAndIsNeverLate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for d := time.Millisecond; d < 3*time.Second; d += 37 * time.Millisecond {
			Sleep(t.Context(), d/3)
			began := time.Now()
			Tick(t.Context(), d)
			took, onTick := time.Since(began), time.Now().Truncate(TickInterval).Equal(time.Now())
			if d < TickInterval && took != d || d >= TickInterval && (!onTick || took > d || took <= d-TickInterval) {
				t.Errorf("Tick(%v) took %v; on a tick: %v", d, took, onTick)
			}
		}
	})
}
