package replica

import (
	"errors"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorumail/quorumail/internal/metric"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Metrics are the figures of a Replica, all named quorumail_replica_….
type Metrics struct {
	prometheus.Collector
	Proposals        *prometheus.CounterVec // proposals_total{result}: applied, refused, unavailable, unknown, invalid
	ProposeSeconds   prometheus.Histogram   // propose_seconds: of those that were applied or refused, until this node had applied them
	AdmissionSeconds prometheus.Histogram   // admission_seconds: that bulk commands waited before they were admitted or refused
	BarrierSeconds   prometheus.Histogram   // barrier_seconds: of read barriers that succeeded
	BarriersFailed   prometheus.Counter     // barriers_failed_total
	UploadBytes      prometheus.Counter     // upload_bytes_total: encoded bodies that came in here and went to the voters by themselves
	ReceivedBytes    prometheus.Counter     // received_bytes_total: encoded bodies that other nodes sent here
	Fetched          prometheus.Counter     // bodies_fetched_total: missing bodies that were brought from other nodes
	FetchFailures    prometheus.Counter     // body_fetch_failures_total: attempts in vain
	Lost             *prometheus.CounterVec // bodies_lost_total{cause}: declared lost here; absent, corrupt
	Clocks           prometheus.Gauge       // clocks_disagree: 1 on the leader while the nodes' clocks disagree
}

// NewMetrics returns new metrics. The caller registers them.
func NewMetrics() *Metrics {
	// From what a quick disk takes to an overloaded cluster.
	buckets := []float64{.0005, .001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10}
	set := new(metric.Set)
	m := &Metrics{
		Collector:        set,
		Proposals:        set.CounterVec("quorumail_replica_proposals_total", "Commands proposed at this node, by result.", "result"),
		ProposeSeconds:   set.Histogram("quorumail_replica_propose_seconds", "Time until a command proposed here was applied here.", buckets),
		AdmissionSeconds: set.Histogram("quorumail_replica_admission_seconds", "Time that a bulk command proposed here waited for admission.", []float64{.01, .1, .5, 1, 2.5, 5, 10, 25, 50}),
		BarrierSeconds:   set.Histogram("quorumail_replica_barrier_seconds", "Time until this node had applied what was committed anywhere.", buckets),
		BarriersFailed:   set.Counter("quorumail_replica_barriers_failed_total", "Read barriers that timed out."),
		UploadBytes:      set.Counter("quorumail_replica_upload_bytes_total", "Compressed bytes of message bodies that this node sent to the voters outside the Raft log."),
		ReceivedBytes:    set.Counter("quorumail_replica_received_bytes_total", "Compressed bytes of message bodies received from other nodes."),
		Fetched:          set.Counter("quorumail_replica_bodies_fetched_total", "Missing message bodies fetched from other nodes."),
		FetchFailures:    set.Counter("quorumail_replica_body_fetch_failures_total", "Failed attempts to fetch a missing message body."),
		Lost:             set.CounterVec("quorumail_replica_bodies_lost_total", "Bodies that this node had and found absent or corrupt.", "cause"),
		Clocks:           set.Gauge("quorumail_replica_clocks_disagree", "1 if this node is the leader and the nodes' clocks disagree, which pauses expiry."),
	}
	for _, result := range []string{"applied", "refused", "unavailable", "unknown", "invalid"} {
		m.Proposals.WithLabelValues(result) // shown from the start, so that a first failure is a change
	}
	for _, cause := range []string{lostAbsent, lostCorrupt} {
		m.Lost.WithLabelValues(cause)
	}
	return m
}

// proposed counts a proposal by how it ended.
func (m *Metrics) proposed(res *storepb.Result, err error, seconds float64) {
	result := "applied"
	switch {
	case err == nil && state.ResultError(res) != nil:
		result = "refused"
	case err == nil:
	case errors.Is(err, store.ErrUnknownOutcome):
		result = "unknown"
	case errors.Is(err, store.ErrUnavailable):
		result = "unavailable"
	default:
		result = "invalid"
	}
	m.Proposals.WithLabelValues(result).Inc()
	if err == nil {
		m.ProposeSeconds.Observe(seconds)
	}
}
