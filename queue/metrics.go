package queue

import "github.com/prometheus/client_golang/prometheus"

// Metrics counts what a Manager does.
type Metrics struct {
	Attempts       *prometheus.CounterVec // by result
	Notices        *prometheus.CounterVec // by kind
	HandOvers      prometheus.Counter
	AttemptSeconds prometheus.Histogram
}

// NewMetrics makes them.
func NewMetrics() *Metrics {
	return &Metrics{
		Attempts: prometheus.NewCounterVec(prometheus.CounterOpts{Name: "quorumail_queue_attempts_total", Help: "Delivery attempts for queued recipients, by result."}, []string{"result"}),
		Notices:  prometheus.NewCounterVec(prometheus.CounterOpts{Name: "quorumail_queue_notices_total", Help: "Delivery status notifications (DSNs) sent, by kind."}, []string{"kind"}),
		HandOvers: prometheus.NewCounter(prometheus.CounterOpts{Name: "quorumail_queue_handed_over_total",
			Help: "Queue entries that this node, as leader, reassigned from unavailable nodes."}),
		AttemptSeconds: prometheus.NewHistogram(prometheus.HistogramOpts{Name: "quorumail_queue_attempt_seconds", Help: "Duration of delivery attempts to remote servers, in seconds.",
			Buckets: prometheus.ExponentialBuckets(0.005, 3, 12)}),
	}
}

// Describe implements prometheus.Collector.
func (m *Metrics) Describe(ch chan<- *prometheus.Desc) { prometheus.DescribeByCollect(m, ch) }

// Collect implements prometheus.Collector.
func (m *Metrics) Collect(ch chan<- prometheus.Metric) {
	for _, c := range []prometheus.Collector{m.Attempts, m.Notices, m.HandOvers, m.AttemptSeconds} {
		c.Collect(ch)
	}
}
