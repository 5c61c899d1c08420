package web

import "github.com/prometheus/client_golang/prometheus"

// Metrics are the figures of a Server. The parts are page, auth, jmap, stream and image.
type Metrics struct {
	Connections prometheus.Gauge         // open now
	Refused     *prometheus.CounterVec   // connections and requests without a login, by reason: connections, address
	Requests    *prometheus.CounterVec   // by part and status
	Seconds     *prometheus.HistogramVec // by part, without streams
	Panics      prometheus.Counter
}

// NewMetrics makes a set of figures, registered nowhere.
func NewMetrics() *Metrics {
	const prefix = "quorumail_https_"
	return &Metrics{
		Connections: prometheus.NewGauge(prometheus.GaugeOpts{Name: prefix + "connections", Help: "Open connections."}),
		Refused:     prometheus.NewCounterVec(prometheus.CounterOpts{Name: prefix + "refused_total", Help: "Rejected connections and unauthenticated requests, by reason."}, []string{"reason"}),
		Requests:    prometheus.NewCounterVec(prometheus.CounterOpts{Name: prefix + "requests_total", Help: "Completed requests, by component and HTTP status."}, []string{"part", "status"}),
		Seconds:     prometheus.NewHistogramVec(prometheus.HistogramOpts{Name: prefix + "request_seconds", Help: "Request duration, by component."}, []string{"part"}),
		Panics:      prometheus.NewCounter(prometheus.CounterOpts{Name: prefix + "panics_total", Help: "Requests that ended in a panic."}),
	}
}

// Describe implements prometheus.Collector.
func (m *Metrics) Describe(ch chan<- *prometheus.Desc) {
	for _, c := range m.all() {
		c.Describe(ch)
	}
}

// Collect implements prometheus.Collector.
func (m *Metrics) Collect(ch chan<- prometheus.Metric) {
	for _, c := range m.all() {
		c.Collect(ch)
	}
}

func (m *Metrics) all() []prometheus.Collector {
	return []prometheus.Collector{m.Connections, m.Refused, m.Requests, m.Seconds, m.Panics}
}
