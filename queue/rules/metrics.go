package rules

import (
	"github.com/prometheus/client_golang/prometheus"
)

// Metrics count what rules decide. Rules that run again for a message count again.
type Metrics struct {
	Runs    *prometheus.CounterVec // by result: done, failed, later
	Actions *prometheus.CounterVec // by action, and result: done, withheld
	Seconds prometheus.Histogram
}

// NewMetrics makes them.
func NewMetrics() *Metrics {
	return &Metrics{
		Runs: prometheus.NewCounterVec(prometheus.CounterOpts{Name: "quorumail_sieve_runs_total",
			Help: "Runs of an account's Sieve filters on a message, by result (done, failed, or later if deferred)."}, []string{"result"}),
		Actions: prometheus.NewCounterVec(prometheus.CounterOpts{Name: "quorumail_sieve_actions_total",
			Help: "Sieve actions, by action and result (done, or withheld if suppressed)."}, []string{"action", "result"}),
		Seconds: prometheus.NewHistogram(prometheus.HistogramOpts{Name: "quorumail_sieve_run_seconds", Help: "Time to run an account's Sieve filters on a message, in seconds.",
			Buckets: prometheus.ExponentialBuckets(0.0001, 4, 9)}),
	}
}

// Describe implements prometheus.Collector.
func (m *Metrics) Describe(ch chan<- *prometheus.Desc) { prometheus.DescribeByCollect(m, ch) }

// Collect implements prometheus.Collector.
func (m *Metrics) Collect(ch chan<- prometheus.Metric) {
	m.Runs.Collect(ch)
	m.Actions.Collect(ch)
	m.Seconds.Collect(ch)
}
