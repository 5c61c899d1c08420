package replica

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestBackgroundWorkYieldsToClients(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var measuring sync.WaitGroup
		defer measuring.Wait()
		l := newLine(0)
		p := newBackgroundPacer(l.p, &measuring)
		// The work can do 256 MiB/s. Each step has its own context, like the requests of a manual backup.
		run := func(seconds int64) (mibPerSecond int64) {
			var bytes int64
			for end := time.Now().Add(time.Duration(seconds) * time.Second); time.Now().Before(end); bytes += 256 << 10 {
				ctx, cancel := context.WithCancel(t.Context())
				if err := p.wait(ctx, 256<<10); err != nil {
					t.Error(err)
				}
				now := time.Now()
				l.last.Store(&now)
				time.Sleep(time.Millisecond) // in the bubble: what the step takes
				cancel()
			}
			return bytes / seconds >> 20
		}
		for _, phase := range []struct{ bears, least, most int64 }{{1 << 20, 230, 256}, {30, 15, 36}, {0, 7, 9}, {1 << 20, 230, 256}} {
			l.bears.Store(phase.bears << 20)
			run(60)
			if got := run(30); got < phase.least || got > phase.most {
				t.Errorf("%d MiB/s while the clients bear %d, want %d to %d", got, phase.bears, phase.least, phase.most)
			}
		}
	})
}
