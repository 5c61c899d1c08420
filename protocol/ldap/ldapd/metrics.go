package ldapd

import "github.com/prometheus/client_golang/prometheus"

// Metrics are the figures of all servers that share them.
type Metrics struct {
	Sessions   prometheus.Gauge
	Refused    *prometheus.CounterVec // by reason: sessions, address, malformed
	Operations *prometheus.CounterVec // by operation and result code
	Entries    prometheus.Counter
	Panics     prometheus.Counter
}

// NewMetrics makes a set of figures, registered nowhere.
func NewMetrics() *Metrics {
	named := func(name, help string) prometheus.CounterOpts {
		return prometheus.CounterOpts{Name: "quorumail_ldap_" + name, Help: help}
	}
	return &Metrics{
		Sessions:   prometheus.NewGauge(prometheus.GaugeOpts(named("sessions", "Open sessions."))),
		Refused:    prometheus.NewCounterVec(named("refused_total", "Rejected connections, by reason."), []string{"reason"}),
		Operations: prometheus.NewCounterVec(named("operations_total", "Operations, by type and LDAP result code."), []string{"operation", "code"}),
		Entries:    prometheus.NewCounter(named("entries_total", "Entries returned by searches.")),
		Panics:     prometheus.NewCounter(named("panics_total", "Sessions that ended in a panic.")),
	}
}

// Describe implements prometheus.Collector.
func (m *Metrics) Describe(ch chan<- *prometheus.Desc) {
	m.each(func(c prometheus.Collector) { c.Describe(ch) })
}

// Collect implements prometheus.Collector.
func (m *Metrics) Collect(ch chan<- prometheus.Metric) {
	m.each(func(c prometheus.Collector) { c.Collect(ch) })
}

func (m *Metrics) each(f func(prometheus.Collector)) {
	for _, c := range []prometheus.Collector{m.Sessions, m.Refused, m.Operations, m.Entries, m.Panics} {
		f(c)
	}
}
