package rules

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorumail/quorumail/internal/metric"
)

// Metrics count what rules decide. Rules that run again for a message count again.
type Metrics struct {
	prometheus.Collector
	Runs    *prometheus.CounterVec // by result: done, failed, later
	Actions *prometheus.CounterVec // by action, and result: done, withheld
	Seconds prometheus.Histogram
}

// NewMetrics returns new metrics. The caller registers them.
func NewMetrics() *Metrics {
	set := new(metric.Set)
	return &Metrics{
		Collector: set,
		Runs:      set.CounterVec("quorumail_sieve_runs_total", "Runs of an account's Sieve filters on a message, by result (done, failed, or later if deferred).", "result"),
		Actions:   set.CounterVec("quorumail_sieve_actions_total", "Sieve actions, by action and result (done, or withheld if suppressed).", "action", "result"),
		Seconds: set.Histogram("quorumail_sieve_run_seconds", "Time to run an account's Sieve filters on a message, in seconds.",
			prometheus.ExponentialBuckets(0.0001, 4, 9)),
	}
}
