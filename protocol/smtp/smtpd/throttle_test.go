package smtpd

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumail/quorumail/store"
)

func throttleWithCPU(saturated bool) *throttle {
	t := newThrottle()
	t.cpuSaturated = func() bool { return saturated }
	return t
}

// The store takes 100 messages per second, and 1,000 clients arrive.
func TestThrottleKeepsTheStoreBusyAndItsBacklogShort(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		th, disk := throttleWithCPU(false), make(chan struct{}, 1)
		var stored, refused, active atomic.Int64
		var clients sync.WaitGroup
		const seconds = 30
		most := int64(0)
		for range 1000 * seconds {
			clients.Go(func() {
				if !th.await(t.Context()) {
					refused.Add(1)
					return
				}
				defer th.done()
				active.Add(1)
				defer active.Add(-1)
				time.Sleep(20 * time.Millisecond) // the client sends, on the fake clock
				leave, _ := th.enterStore(context.Background(), time.Hour)
				defer leave()
				disk <- struct{}{}
				time.Sleep(10 * time.Millisecond) // on the fake clock
				<-disk
				stored.Add(1)
			})
			time.Sleep(time.Millisecond) // on the fake clock
			most = max(most, active.Load())
		}
		if stored.Load() < 99*seconds || most > 2*maxStoring || refused.Load() == 0 {
			t.Errorf("%d stored and %d refused, with up to %d in progress", stored.Load(), refused.Load(), most)
		}
		clients.Wait()
	})
}

func TestIdleClientsKeepNobodyOut(t *testing.T) {
	for saturated, perStep := range map[bool]int{false: newTurns, true: 1} {
		synctest.Test(t, func(t *testing.T) {
			th, start := throttleWithCPU(saturated), time.Now()
			for range maxTurns + 101*perStep {
				if !th.await(t.Context()) {
					t.Fatal("a client was refused")
				}
			}
			if took := time.Since(start); took != 100*throttleStep {
				t.Errorf("with saturated CPUs (%v), it took %v", saturated, took)
			}
		})
	}
}

func TestClientsOfAStalledStoreGiveUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		th, start := throttleWithCPU(false), time.Now()
		ctx := t.Context()
		for range maxStoring {
			if _, err := th.enterStore(ctx, time.Minute); err != nil {
				t.Fatal(err)
			}
		}
		if th.await(ctx) || time.Since(start) != throttleTime || th.waiting.Load() != 0 {
			t.Errorf("after %v, %d clients wait", time.Since(start), th.waiting.Load())
		}
		if _, err := th.enterStore(ctx, time.Minute); !errors.Is(err, store.ErrUnavailable) {
			t.Errorf("got %v", err)
		}
		th.stopping.Store(true)
		if start = time.Now(); th.await(ctx) || time.Since(start) != 0 {
			t.Errorf("a server that stops kept a client for %v", time.Since(start))
		}
	})
}

func TestOverloadedServerRefusesBeforeTheMessage(t *testing.T) {
	r := start(t, MX, nil)
	c := r.hello()
	c.say("MAIL FROM:<x@remote.example>", "250*")
	c.say("RSET", "250*")
	r.srv.throttle.waiting.Store(maxThrottled)
	r.dial().expect("421 4.3.2 *")
	c.say("MAIL FROM:<x@remote.example>", "421 4.3.2 *")
	c.ended()
}
