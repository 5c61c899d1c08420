package verify

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
)

// flakyStore fails the read barriers whose number, counted from 1, is chosen by fails.
type flakyStore struct {
	record.Store
	fails func(n int32) bool
	calls atomic.Int32
}

func (f *flakyStore) ReadBarrier(ctx context.Context) error {
	if f.fails(f.calls.Add(1)) {
		return store.ErrUnavailable
	}
	return f.Store.ReadBarrier(ctx)
}

func TestRunOutlastsBriefLossesOfTheLeader(t *testing.T) {
	r := newRig(t)
	r.deliver("one", r.AddAccount("an@own.test"))
	r.local.cfg.Store = &flakyStore{Store: r.Alone, fails: func(n int32) bool { return n%2 == 0 }}
	report, _ := r.verify(site, time.Time{})
	if report.Result != admin.VerifyOK || report.Bodies[admin.BodyOK] != 1 {
		t.Errorf("got %+v", report)
	}
}

func TestRunEndsWithoutAQuorum(t *testing.T) {
	for name, c := range map[string]struct {
		from     int32
		patience time.Duration
	}{
		"at once at the start": {1, time.Hour},
		"later after a wait":   {2, barrierRetry},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			r.deliver("one", r.AddAccount("an@own.test"))
			r.local.cfg.Store, r.local.patience = &flakyStore{Store: r.Alone, fails: func(n int32) bool { return n >= c.from }}, c.patience
			_, err := r.local.verify(admin.WithCaller(t.Context(), site), admin.VerifyRequest{}, func(admin.VerifyLine) error { return nil })
			if !errors.Is(err, store.ErrUnavailable) {
				t.Errorf("got %v", err)
			}
		})
	}
}
