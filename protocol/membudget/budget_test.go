package membudget

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/quorumail/quorumail/store"
)

// With this size a request may hold 480, the rest of its account 160, and heavy accounts together
// 840. An account is light up to 30.
const testSize = 960

func holding(t *testing.T, b *Budget, owner store.AccountID, n int64) *Lease {
	t.Helper()
	_, l := b.Lease(t.Context(), owner)
	if err := l.Grow(n); err != nil {
		t.Fatalf("account %d cannot have %d: %v", owner, n, err)
	}
	return l
}

// growing starts to grow a lease, and returns when that has ended or waits.
func growing(l *Lease, n int64) chan error {
	result := make(chan error, 1)
	go func() { result <- l.Grow(n) }()
	synctest.Wait()
	return result
}

func wantWaiting(t *testing.T, result chan error) {
	t.Helper()
	if synctest.Wait(); len(result) > 0 {
		t.Fatalf("the lease did not wait: %v", <-result)
	}
}

func wantNow(t *testing.T, result chan error, want error) {
	t.Helper()
	if synctest.Wait(); len(result) == 0 {
		t.Fatal("the lease still waits")
	}
	if err := <-result; err != want {
		t.Fatalf("got %v, want %v", err, want)
	}
}

func TestOneAccountLeavesRoomForOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := New(testSize)
		largest, second := holding(t, b, 1, 200), holding(t, b, 1, 160)
		third := growing(holding(t, b, 1, 0), 1)
		wantWaiting(t, third)
		wantNow(t, growing(largest, 280), nil)
		wantNow(t, growing(largest, 1), ErrTooLarge)
		holding(t, b, 2, 200)
		second.Release()
		wantNow(t, third, nil)
	})
}

func TestSmallRequestsDoNotWaitBehindLargeOnes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := New(testSize)
		holding(t, b, 1, 480)
		holding(t, b, 2, 360)
		large := growing(holding(t, b, 3, 0), 31)
		wantWaiting(t, large)
		holding(t, b, 4, 30)
		if err := <-large; !errors.Is(err, store.ErrUnavailable) {
			t.Errorf("after the longest wait: %v", err)
		}
	})
}

func TestFreedMemoryGoesToTheAccountThatHoldsLeast(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := New(testSize)
		holding(t, b, 1, 400)
		other := holding(t, b, 2, 440)
		first, second := growing(holding(t, b, 1, 0), 100), growing(holding(t, b, 3, 0), 100)
		other.Shrink(100)
		wantNow(t, second, nil)
		wantWaiting(t, first)
		other.Release()
		wantNow(t, first, nil)
	})
}

func TestDeadlockRefusesTheLargest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := New(testSize)
		larger, smaller := holding(t, b, 1, 420), holding(t, b, 2, 400)
		first := growing(larger, 50)
		wantWaiting(t, first)
		second := growing(smaller, 50)
		wantNow(t, first, ErrBusy)
		wantNow(t, growing(larger, 50), ErrBusy) // it does not wait again
		larger.Release()
		wantNow(t, second, nil)
	})
}

func TestWaitEndsWithTheRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := New(testSize)
		holding(t, b, 1, 480)
		ctx, cancel := context.WithCancel(t.Context())
		ctx, _ = b.Lease(ctx, 2)
		result := growing(From(ctx), 480)
		cancel()
		wantNow(t, result, ErrBusy)
	})
}

func TestSlowClientsAreEvictedOnlyForOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := New(testSize)
		stall := func(l *Lease) {
			aborted := make(chan struct{}, 1)
			done := l.AwaitClient(func() { aborted <- struct{}{} })
			go func() {
				select {
				case <-aborted:
					done()
					l.Release()
				case <-t.Context().Done():
				}
			}()
		}
		heavy, medium, light := holding(t, b, 1, 480), holding(t, b, 2, 300), holding(t, b, 3, 10)
		stall(heavy)
		stall(medium)
		stall(light)
		<-time.After(time.Hour)
		if b.Used() != 790 {
			t.Fatal("a client was evicted although nobody waited")
		}
		holding(t, b, 4, 400)
		if heavy.Held() != 0 || medium.Held() == 0 || light.Held() == 0 {
			t.Errorf("after the eviction the slow clients hold %d, %d and %d", heavy.Held(), medium.Held(), light.Held())
		}
	})
}

func TestScratchIsNeverTooLarge(t *testing.T) {
	l := holding(t, New(testSize), 1, 10)
	scratch := l.Scratch()
	if err := errors.Join(scratch.Need(100), scratch.Need(50), scratch.Need(10*testSize), l.Grow(120)); err != nil || l.Held() != 480 {
		t.Fatalf("holds %d: %v", l.Held(), err)
	}
	if scratch.Release(); l.Held() != 130 {
		t.Errorf("holds %d after the release", l.Held())
	}
}

type fakeCache struct{ bytes int64 }

func (c *fakeCache) Bytes() int64        { return c.bytes }
func (c *fakeCache) Trim(maxBytes int64) { c.bytes = maxBytes }

func TestCacheYieldsToRequests(t *testing.T) {
	b, cache := New(testSize), &fakeCache{600}
	b.SetCache(cache)
	if holding(t, b, 1, 400); cache.bytes != 560 {
		t.Errorf("the cache keeps %d", cache.bytes)
	}
}

func TestReadAll(t *testing.T) {
	text := strings.Repeat("0123456789", 100_000)
	l := holding(t, New(8<<20), 1, 0)
	if got, err := l.ReadAll(iotest.HalfReader(strings.NewReader(text))); err != nil || string(got) != text || l.Held() != int64(len(text)) {
		t.Errorf("%d bytes, holds %d: %v", len(got), l.Held(), err)
	}
	l.Release()
	if _, err := l.ReadAll(iotest.ErrReader(io.ErrUnexpectedEOF)); err != io.ErrUnexpectedEOF {
		t.Errorf("a text that is cut off: %v", err)
	}
	if _, err := l.ReadAll(bytes.NewReader(make([]byte, 5<<20))); err != ErrTooLarge || l.Held() != 0 {
		t.Errorf("holds %d: %v", l.Held(), err)
	}
}

func TestMeasureJSON(t *testing.T) {
	const text = `{"a,{\"[": [1, {}], "b": "\\"}`
	if got, want := MeasureJSON([]byte(text)), (JSON{Bytes: int64(len(text)), Values: 5, Objects: 2}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

// Requests that grow step by step never overdraw the budget, and never wait for each other until
// the time is up.
func TestRandomRequestsNeitherOverdrawNorDeadlock(t *testing.T) {
	for seed := range uint64(200) {
		synctest.Test(t, func(t *testing.T) {
			b, start := New(testSize), time.Now()
			var running sync.WaitGroup
			for i := range uint64(20) {
				running.Go(func() {
					random := rand.New(rand.NewPCG(seed, i))
					_, l := b.Lease(t.Context(), store.AccountID(random.IntN(4)))
					defer l.Release()
					for range 6 {
						if l.Grow(random.Int64N(120)) != nil {
							return
						}
						if b.Used() > testSize {
							t.Errorf("seed %d: the budget is overdrawn", seed)
						}
						<-time.After(time.Duration(random.IntN(1000)) * time.Microsecond)
					}
				})
			}
			running.Wait()
			if time.Since(start) >= maxWait || b.Used() != 0 || len(b.accounts) != 0 {
				t.Errorf("seed %d: after %v, %d accounts hold %d", seed, time.Since(start), len(b.accounts), b.Used())
			}
		})
	}
}
