package remote

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorumail/quorumail/internal/metric"
)

// Metrics counts what is handed to other servers.
type Metrics struct {
	prometheus.Collector
	Connections  *prometheus.CounterVec // quorumail_remote_connections_total{result}: opened, reused, failed
	Transactions *prometheus.CounterVec // quorumail_remote_transactions_total{tls}: clear, "TLS 1.2", "TLS 1.3" …
	Recipients   *prometheus.CounterVec // quorumail_remote_recipients_total{result}: delivered, deferred, failed, unknown
	Idle         prometheus.Gauge       // quorumail_remote_idle_connections
}

// NewMetrics returns new metrics. The caller registers them.
func NewMetrics() *Metrics {
	set := new(metric.Set)
	return &Metrics{
		Collector:    set,
		Connections:  set.CounterVec("quorumail_remote_connections_total", "Outbound SMTP connections, by result.", "result"),
		Transactions: set.CounterVec("quorumail_remote_transactions_total", "Outbound SMTP transactions, by TLS version.", "tls"),
		Recipients:   set.CounterVec("quorumail_remote_recipients_total", "Recipients of outbound delivery attempts, by result.", "result"),
		Idle:         set.Gauge("quorumail_remote_idle_connections", "Idle outbound SMTP connections kept open for reuse."),
	}
}

func (m *Metrics) count(results []Result) {
	for _, r := range results {
		name := r.Status.String()
		if r.Unknown {
			name = "unknown"
		}
		m.Recipients.WithLabelValues(name).Inc()
	}
}
