package ldapsource

import (
	"context"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumail/quorumail/ops/directory/reconcile"
	"github.com/quorumail/quorumail/store/storepb"
)

func TestSyncStopsWhenLeadershipIsLost(t *testing.T) {
	s := newSite(t)
	var deposed atomic.Bool
	s.cfg.Leads = func() bool { return !deposed.Load() }

	// The server never responds. The node loses leadership as soon as the sync has connected.
	l, err := net.Listen("tcp", "127.0.0.1:0")
	s.must(err)
	var server sync.WaitGroup
	defer server.Wait()
	defer l.Close()
	server.Go(func() {
		if c, err := l.Accept(); err == nil {
			defer c.Close()
			deposed.Store(true)
			_, _ = io.Copy(io.Discard, c)
		}
	})
	r := record{name: "office", Settings: map[string]string{
		"url": "ldaps://" + l.Addr().String(), "domain": at[1:], "base-dn": "dc=test", "timeout": "1m"}}
	s.must(s.save(s.ctx, r))

	s.syncOrRemove(s.ctx, r)
	if o, err := s.outcome(r.name); err != nil || !deposed.Load() || !o.Since.IsZero() {
		t.Errorf("connected: %v; a former leader stored the result %+v (%v)", deposed.Load(), o, err)
	}
}

// stalledStore never completes a proposal.
type stalledStore struct{ *site }

func (stalledStore) Propose(ctx context.Context, _ func(*storepb.Command)) (*storepb.Result, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

func TestStartedStepOutlivesCancellationBriefly(t *testing.T) {
	s := newSite(t)
	s.cfg.Store = stalledStore{s}
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		start := time.Now()
		step := reconcile.Step{Commands: []*storepb.Command{{Op: &storepb.Command_PutDomain{PutDomain: &storepb.PutDomain{}}}}}
		if err := s.takeStep(ctx, &source{}, step); err == nil || time.Since(start) != stepGrace {
			t.Errorf("the step ended after %v with %v, want an error after %v", time.Since(start), err, stepGrace)
		}
	})
}
