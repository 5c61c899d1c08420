package web

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorumail/quorumail/internal/metric"
)

// Metrics are the figures of a Server. The parts are page, auth, jmap, dav, stream and image.
type Metrics struct {
	prometheus.Collector
	Connections prometheus.Gauge         // open now
	Refused     *prometheus.CounterVec   // connections and requests without a login, by reason: connections, address
	Requests    *prometheus.CounterVec   // by part and status
	Seconds     *prometheus.HistogramVec // by part, without streams
	Panics      prometheus.Counter
}

// NewMetrics returns new metrics. The caller registers them.
func NewMetrics() *Metrics {
	set := new(metric.Set)
	return &Metrics{
		Collector:   set,
		Connections: set.Gauge("quorumail_https_connections", "Open connections."),
		Refused:     set.CounterVec("quorumail_https_refused_total", "Rejected connections and unauthenticated requests, by reason.", "reason"),
		Requests:    set.CounterVec("quorumail_https_requests_total", "Completed requests, by component and HTTP status.", "part", "status"),
		Seconds:     set.HistogramVec("quorumail_https_request_seconds", "Request duration, by component.", prometheus.DefBuckets, "part"),
		Panics:      set.Counter("quorumail_https_panics_total", "Requests that ended in a panic."),
	}
}
