package dns

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorumail/quorumail/internal/metric"
)

// Metrics counts what a [Client] is asked and what it asks.
type Metrics struct {
	prometheus.Collector
	Questions *prometheus.CounterVec // quorumail_dns_questions_total{result}: cached, answered, absent, failed
	Queries   *prometheus.CounterVec // quorumail_dns_queries_total{result}: tries at one server; answered, failed
}

// NewMetrics returns new metrics. The caller registers them.
func NewMetrics() *Metrics {
	set := new(metric.Set)
	m := &Metrics{
		Collector: set,
		Questions: set.CounterVec("quorumail_dns_questions_total", "DNS lookups requested from the resolver, by result.", "result"),
		Queries:   set.CounterVec("quorumail_dns_queries_total", "Queries sent to upstream DNS servers, by result.", "result"),
	}
	for _, result := range []string{"cached", "answered", "absent", "failed"} {
		m.Questions.WithLabelValues(result) // shown from the start, so that a first failure is a change
	}
	for _, result := range []string{"answered", "failed"} {
		m.Queries.WithLabelValues(result)
	}
	return m
}
