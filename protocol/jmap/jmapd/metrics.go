package jmapd

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorumail/quorumail/internal/metric"
)

// Metrics are the figures of a Server.
type Metrics struct {
	prometheus.Collector
	Calls   *prometheus.SummaryVec // by method and result: ok, error
	Streams prometheus.Gauge       // event sources and WebSockets that are open
}

// NewMetrics returns new metrics. The caller registers them.
func NewMetrics() *Metrics {
	set := new(metric.Set)
	return &Metrics{
		Collector: set,
		Calls:     set.SummaryVec("quorumail_jmap_call_seconds", "Duration of JMAP method calls, by method and result.", "method", "result"),
		Streams:   set.Gauge("quorumail_jmap_streams", "Open event sources and WebSockets."),
	}
}

func (m *Metrics) called(method string, err error, took time.Duration) {
	result := "ok"
	if err != nil {
		result = "error"
	}
	m.Calls.WithLabelValues(method, result).Observe(took.Seconds())
}
