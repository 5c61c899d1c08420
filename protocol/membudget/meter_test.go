package membudget

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumail/quorumail/store"
)

// Meters that all grow without end are refused in turn. None waits for the timeout.
func TestGrowingMetersDoNotDeadlock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const requests = 4
		b, results, start := New(8<<20), make(chan error), time.Now()
		var meters []*Meter
		for i := range requests {
			_, l := b.Lease(t.Context(), store.AccountID(i))
			meters = append(meters, l.Meter("the copies"))
			if err := meters[i].Add(1700 << 10); err != nil {
				t.Fatal(err)
			}
		}
		for _, m := range meters {
			go func() {
				var err error
				for err == nil {
					err = m.Add(1000)
				}
				m.Release()
				results <- err
			}()
		}
		named := 0
		for range requests {
			if err := <-results; errors.Is(err, ErrTooLarge) && strings.HasPrefix(err.Error(), "the copies") {
				named++
			} else if !errors.Is(err, ErrBusy) {
				t.Errorf("refused with %v", err)
			}
		}
		if named == 0 || b.Used() != 0 || time.Since(start) != 0 {
			t.Errorf("%d reached their own limit, %d bytes are left, and they waited %v", named, b.Used(), time.Since(start))
		}
	})
}
