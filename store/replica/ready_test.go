package replica

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumail/quorumail/store"
)

func TestCommittedCommandOutlastsAStalledApplyAndALostQuorum(t *testing.T) {
	c := newTestCluster(t, patient)
	account, n := c.account(), c.nodes[0]
	n.holdApply(true)
	done := make(chan error, 1)
	go func() { _, _, err := n.add(t.Context(), account, message(10)); done <- err }()
	c.wait("the node to stop serving", func() bool { return n.Ready() != nil })
	if h := n.health.Load(); h.quorum != nil {
		t.Errorf("a stalled Apply was taken for a lost quorum: %v", h.quorum)
	}
	if _, _, err := n.add(t.Context(), account, message(10)); !neverAppended(err) {
		t.Errorf("a new message on a stalled node: %v", err)
	}
	n.lastApplied.Store(new(time.Now().Add(time.Hour))) // as if Apply were working through a backlog
	n.noLog.Store(true)
	c.wait("the loss of the quorum", func() bool { return n.health.Load().quorum != nil })
	probes := n.probes.Load()
	c.wait("further probes", func() bool { return n.probes.Load() > probes+3 })
	n.holdApply(false)
	if err := <-done; err != nil {
		t.Errorf("the message was stored, but the client was told: %v", err)
	}
}

// A node that was cut off may never get the entry.
func TestCommittedCommandIsGivenUpWithoutQuorumOrProgress(t *testing.T) {
	c := newTestCluster(t, patient)
	account, n := c.account(), c.nodes[0]
	n.holdApply(true)
	c.setFaults(func(int) fault { return fault{after: func() { n.noLog.Store(true) }} })
	if _, _, err := n.add(t.Context(), account, message(10)); !errors.Is(err, store.ErrUnknownOutcome) {
		t.Errorf("got %v", err)
	}
}

// laggingLog has a quorum, and applies each entry after a fixed time.
type laggingLog struct {
	Log
	lag time.Duration
}

type appliedAt time.Time

func (appliedAt) Error() string   { return "behind" }
func (a appliedAt) Applied() bool { return !time.Now().Before(time.Time(a)) }

func (l *laggingLog) ReadBarrier(ctx context.Context) error {
	applied := time.Now().Add(l.lag)
	select {
	case <-time.After(l.lag):
		return nil
	case <-ctx.Done():
		return fmt.Errorf("%w: %w", store.ErrUnavailable, appliedAt(applied))
	}
}

func TestReadinessWhileApplyIsBehind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := &laggingLog{}
		r := &Replica{cfg: Config{Log: log, Metrics: NewMetrics()}, registered: make(chan struct{})}
		r.cfg.Intervals.setDefaults()
		close(r.registered)
		r.health.Store(&healthReport{lost: make(chan struct{}), err: store.ErrUnavailable})
		for _, step := range []struct {
			what  string
			lag   time.Duration
			ready bool
		}{
			{"a node that starts must catch up first", 4 * time.Second, false},
			{"it has caught up", time.Second, true},
			{"a busy node keeps serving", 8 * time.Second, true},
			{"a node that is far behind stops", 20 * time.Second, false},
			{"it must catch up again", 4 * time.Second, false},
			{"it has caught up again", time.Second, true},
		} {
			log.lag = step.lag
			for i := range 20 {
				r.report(r.checkHealth(t.Context()))
				_, refusal := r.quorumLost()
				if settled := step.ready || i >= behindProbes+1; settled && (step.ready != (r.Ready() == nil) || step.ready != (refusal == nil)) {
					t.Fatalf("%s, probe %d: readiness %v, refusal %v", step.what, i, r.Ready(), refusal)
				}
				if h := r.health.Load(); h.quorum != nil || !step.ready && h.err != nil && !errors.Is(h.err, store.ErrUnavailable) {
					t.Fatalf("%s: %+v", step.what, h)
				}
			}
		}
	})
}
