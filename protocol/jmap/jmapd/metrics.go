package jmapd

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// Metrics are the figures of a Server.
type Metrics struct {
	Calls   *prometheus.SummaryVec // by method and result: ok, error
	Streams prometheus.Gauge       // event sources and WebSockets that are open
}

// NewMetrics makes a set of figures, registered nowhere.
func NewMetrics() *Metrics {
	return &Metrics{
		Calls:   prometheus.NewSummaryVec(prometheus.SummaryOpts{Name: "quorumail_jmap_call_seconds", Help: "Duration of JMAP method calls, by method and result."}, []string{"method", "result"}),
		Streams: prometheus.NewGauge(prometheus.GaugeOpts{Name: "quorumail_jmap_streams", Help: "Open event sources and WebSockets."}),
	}
}

func (m *Metrics) called(method string, err error, took time.Duration) {
	result := "ok"
	if err != nil {
		result = "error"
	}
	m.Calls.WithLabelValues(method, result).Observe(took.Seconds())
}

// Describe implements prometheus.Collector.
func (m *Metrics) Describe(ch chan<- *prometheus.Desc) {
	m.Calls.Describe(ch)
	m.Streams.Describe(ch)
}

// Collect implements prometheus.Collector.
func (m *Metrics) Collect(ch chan<- prometheus.Metric) {
	m.Calls.Collect(ch)
	m.Streams.Collect(ch)
}
