package queue

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorumail/quorumail/internal/metric"
)

// Metrics counts what a Manager does.
type Metrics struct {
	prometheus.Collector
	Attempts       *prometheus.CounterVec // by result
	Notices        *prometheus.CounterVec // by kind
	HandOvers      prometheus.Counter
	AttemptSeconds prometheus.Histogram
}

// NewMetrics returns new metrics. The caller registers them.
func NewMetrics() *Metrics {
	set := new(metric.Set)
	return &Metrics{
		Collector: set,
		Attempts:  set.CounterVec("quorumail_queue_attempts_total", "Delivery attempts for queued recipients, by result.", "result"),
		Notices:   set.CounterVec("quorumail_queue_notices_total", "Delivery status notifications (DSNs) sent, by kind.", "kind"),
		HandOvers: set.Counter("quorumail_queue_handed_over_total", "Queue entries that this node, as leader, reassigned from unavailable nodes."),
		AttemptSeconds: set.Histogram("quorumail_queue_attempt_seconds", "Duration of delivery attempts to remote servers, in seconds.",
			prometheus.ExponentialBuckets(0.005, 3, 12)),
	}
}
