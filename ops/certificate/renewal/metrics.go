package renewal

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorumail/quorumail/internal/metric"
)

// How an order ends.
const (
	resultIssued    = "issued"
	resultValidated = "validated" // names that had failed have passed a trial
	resultRefused   = "refused"   // because of some of its names
	resultFailed    = "failed"    // as a whole
)

// Metrics are the figures of a Service.
type Metrics struct {
	prometheus.Collector
	Orders   *prometheus.CounterVec // by result
	Answered *prometheus.CounterVec // by type of challenge
}

// NewMetrics returns new metrics. The caller registers them.
func NewMetrics() *Metrics {
	set := new(metric.Set)
	return &Metrics{
		Collector: set,
		Orders:    set.CounterVec("quorumail_acme_orders_total", "ACME orders finished by this node, by result.", "result"),
		Answered:  set.CounterVec("quorumail_acme_challenges_total", "ACME http-01 and tls-alpn-01 challenges answered by this node.", "type"),
	}
}
