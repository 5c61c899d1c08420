package ldapd

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorumail/quorumail/internal/metric"
)

// Metrics are the figures of all servers that share them.
type Metrics struct {
	prometheus.Collector
	Sessions   prometheus.Gauge
	Refused    *prometheus.CounterVec // by reason: sessions, address, malformed
	Operations *prometheus.CounterVec // by operation and result code
	Entries    prometheus.Counter
	Panics     prometheus.Counter
}

// NewMetrics returns new metrics. The caller registers them.
func NewMetrics() *Metrics {
	set := new(metric.Set)
	return &Metrics{
		Collector:  set,
		Sessions:   set.Gauge("quorumail_ldap_sessions", "Open sessions."),
		Refused:    set.CounterVec("quorumail_ldap_refused_total", "Rejected connections, by reason.", "reason"),
		Operations: set.CounterVec("quorumail_ldap_operations_total", "Operations, by type and LDAP result code.", "operation", "code"),
		Entries:    set.Counter("quorumail_ldap_entries_total", "Entries returned by searches."),
		Panics:     set.Counter("quorumail_ldap_panics_total", "Sessions that ended in a panic."),
	}
}
