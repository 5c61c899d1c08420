package drill

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/internal/peercall"
)

const (
	// Each sender pauses fastInterval after its first fastProbes probes, and then slowInterval. With
	// the longest timeout that is under 1,000 probes, or 25 MB, per node.
	fastProbes   = 200
	fastInterval = 100 * time.Millisecond
	slowInterval = time.Second

	attemptTimeout = 30 * time.Second
	retryPause     = 20 * time.Millisecond
	// probeTimeout is when a sender gives up on a probe, which fails the drill.
	probeTimeout = 90 * time.Second
)

// senders send probes through all nodes.
type senders struct {
	service *Service
	drill   string
	nodes   []member
	stop    context.CancelFunc
	wg      sync.WaitGroup

	mu         sync.Mutex
	deliveries []delivery // guarded by mu
	errs       []error    // the last error of each node; guarded by mu
}

// delivery is a probe that a sender is done with.
type delivery struct {
	probe        probe
	began, ended time.Time
	node         int   // that acknowledged it
	err          error // nil: it was acknowledged
}

// startSenders starts one sender per node. The caller must call finish.
func startSenders(ctx context.Context, s *Service, drill string, nodes []member) *senders {
	sending, stop := context.WithCancel(ctx)
	ss := &senders{service: s, drill: drill, nodes: nodes, stop: stop, errs: make([]error, len(nodes))}
	for home := range nodes {
		ss.wg.Go(func() {
			for n, interval := 0, fastInterval; ; n++ {
				d := ss.deliver(ctx, probe(2*(n/2*len(nodes)+home)+n%2), home) // small and large in turn
				ss.mu.Lock()
				ss.deliveries = append(ss.deliveries, d)
				ss.mu.Unlock()
				if n >= fastProbes {
					interval = slowInterval
				}
				if !task.Sleep(sending, interval) {
					return
				}
			}
		})
	}
	return ss
}

// deliver sends a probe as a mail server would with one MX record per node: after a temporary
// failure, or without a reply, it sends the same bytes to the next node (RFC 5321 §5.1).
func (ss *senders) deliver(ctx context.Context, p probe, home int) delivery {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	d := delivery{probe: p, began: time.Now(), node: home}
	for {
		rejection, err := peercall.Ask[string](ctx, ss.service.cfg.Call, ss.nodes[d.node].ID, methodSend, request{Drill: ss.drill, Probe: p})
		if d.ended, d.err = time.Now(), err; rejection != "" {
			d.err = errors.New(rejection)
		}
		ss.mu.Lock()
		ss.errs[d.node] = d.err
		ss.mu.Unlock()
		if err == nil || !task.Sleep(ctx, retryPause) {
			return d
		}
		d.node = (d.node + 1) % len(ss.nodes)
	}
}

// missing returns a node that has not acknowledged both a small and a large probe since a time,
// with its last error. It returns nil if all nodes have.
func (ss *senders) missing(since time.Time) (*member, error) {
	ss.mu.Lock()
	defer ss.mu.Unlock()
	for i := range ss.nodes {
		for _, large := range []bool{false, true} {
			if !slices.ContainsFunc(ss.deliveries, func(d delivery) bool {
				return d.err == nil && d.node == i && d.probe.large() == large && !d.began.Before(since)
			}) {
				return &ss.nodes[i], ss.errs[i]
			}
		}
	}
	return nil, nil
}

// finish lets each sender complete its current probe, and returns all deliveries.
func (ss *senders) finish() []delivery {
	ss.stop()
	ss.wg.Wait()
	return ss.deliveries
}
