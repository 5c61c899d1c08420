package mailflow

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/queue/filter"
	"github.com/quorumail/quorumail/store"
)

const (
	// probeTimeout is how long a scanner may take to answer a probe.
	probeTimeout = 5 * time.Second
	// probeInterval is the pause between two rounds of probes.
	probeInterval = 5 * time.Second
)

// RunScannerProbes probes the scanners until ctx ends, so that failures and recoveries are noticed
// without mail. When a failed scanner recovers or is removed, it retries the mail that was waiting.
func (f *Flow) RunScannerProbes(ctx context.Context) error {
	s := f.filters.scanners
	var before map[[2]string]bool
	for {
		up, back := s.probe(ctx), false
		for labels, was := range before {
			is, set := up[labels]
			if back = back || !was && (is || !set); !set {
				s.metrics.Up.DeleteLabelValues(labels[:]...)
			}
		}
		for labels, is := range up {
			s.metrics.Up.WithLabelValues(labels[:]...).Set(map[bool]float64{true: 1}[is])
		}
		if before = up; back {
			f.Queue.RetryChecks(ctx)
		}
		if !task.Tick(ctx, probeInterval) {
			return nil
		}
	}
}

// ProbeScanners probes all scanners now, which updates the findings.
func (f *Flow) ProbeScanners(ctx context.Context) { f.filters.scanners.probe(ctx) }

// probe probes all scanners in parallel and reports, by name and address, which ones answered.
func (s *scanners) probe(ctx context.Context) map[[2]string]bool {
	var mu sync.Mutex
	var wg sync.WaitGroup
	up := map[[2]string]bool{}
	for g, e := range s.endpoints {
		wg.Go(func() {
			err := e.Probe(ctx, min(probeTimeout, g.Limit))
			mu.Lock()
			defer mu.Unlock()
			up[[2]string{g.Name, e.Address}] = err == nil
		})
	}
	wg.Wait()
	return up
}

// try checks that the scanners in the new value of a setting answer and are of the right kind.
func (s *scanners) try(ctx context.Context, name, value string) error {
	only := func(setting string) (string, bool) { return value, setting == name }
	kinds := s.kinds(only)
	var wrong []i18n.Message
	for _, named := range append(config.ChecksAbsence.From(only).Names(), config.ChecksTime.From(only).Names()...) {
		if !slices.ContainsFunc(kinds, func(k scannerKind) bool { return k.name == named }) && !slices.ContainsFunc(s.all(), func(g scanner) bool { return g.Name == named }) {
			wrong = append(wrong, i18n.New("mailflow.no-such-scanner", "no scanner is named %q", named))
		}
	}
	trial := &scanners{hostname: s.hostname}
	trial.follow(only)
	trial.probe(ctx)
	for g, e := range trial.endpoints {
		if _, err := e.Health.Trouble(); err != nil {
			wrong = append(wrong, i18n.Recognize(e.Address+": "+cmp.Or(wrongKind(ctx, kinds, g.kind, e.Address), err.Error())))
		}
	}
	if len(wrong) > 0 {
		return errTestFailed(i18n.Join("; ", wrong...))
	}
	return ctx.Err()
}

// errTestFailed rejects the new value of a setting.
func errTestFailed(cause any) error {
	return i18n.Errorf(store.ErrInvalid, "mailflow.check-failed", "the setting was not changed because the test from this node failed (use --force to change it anyway): %v", cause)
}

// wrongKind describes the other kind of scanner that answers at an address, or returns "".
func wrongKind(ctx context.Context, kinds []scannerKind, wanted scannerKind, address string) string {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	found := make([]string, len(kinds))
	var wg sync.WaitGroup
	for i, k := range kinds {
		wg.Go(func() {
			if k.name != wanted.name && filter.Probe(ctx, k.client(k.name, address)) == nil {
				found[i] = i18n.Stored("mailflow.wrong-scanner", "the server there is not %s but %s, which belongs in %s", wanted.name, k.name, k.setting.StandardName)
				cancel()
			}
		})
	}
	wg.Wait()
	return cmp.Or(found...)
}
