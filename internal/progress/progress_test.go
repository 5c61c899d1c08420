package progress

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestEstimateFollowsTheRecentRate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var m Meter
		done := int64(5000) // from before a restart
		run := func(seconds int, perSecond int64) {
			for range seconds {
				time.Sleep(time.Second) // the bubble's clock
				done += perSecond
				m.Set(done, 10_000)
			}
		}
		expect := func(when string, left time.Duration) {
			t.Helper()
			if got, ok := m.Report(); !ok || got != (Report{done, 10_000, left}) {
				t.Errorf("%s: %+v, want %d done and %v left", when, got, done, left)
			}
		}
		m.Set(done, 10_000)
		expect("at the start", 0)
		run(100, 10)
		expect("at 10 per second", 400*time.Second)
		run(600, 1)
		expect("at 1 per second", 3400*time.Second)
		run(200, 0)
		expect("while nothing moves", 0)
		run(10, 100)
		expect("after the pause", 24*time.Second)
		m.Stop()
		if got, ok := m.Report(); ok {
			t.Errorf("after the end: %+v", got)
		}
	})
}
