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
			Help: "Runs of an account's rules on a message: done, failed, or left for later."}, []string{"result"}),
		Actions: prometheus.NewCounterVec(prometheus.CounterOpts{Name: "quorumail_sieve_actions_total",
			Help: "Actions that rules asked for: done, or withheld."}, []string{"action", "result"}),
		Seconds: prometheus.NewHistogram(prometheus.HistogramOpts{Name: "quorumail_sieve_run_seconds", Help: "How long an account's rules take for a message.",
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
