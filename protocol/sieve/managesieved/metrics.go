package managesieved

import "github.com/prometheus/client_golang/prometheus"

// Metrics are the figures of all Servers that share them.
type Metrics struct {
	Sessions prometheus.Gauge       // open now
	Refused  *prometheus.CounterVec // connections not served, by reason: sessions, address
	Logins   *prometheus.CounterVec // by result: ok, denied, slowed, crowded, unavailable
	Commands *prometheus.CounterVec // by command and result: ok, no, bye
	Panics   prometheus.Counter     // sessions that ended in a panic
}

// NewMetrics makes a set of figures, registered nowhere.
func NewMetrics() *Metrics {
	named := func(name, help string) prometheus.CounterOpts {
		return prometheus.CounterOpts{Name: "quorumail_managesieve_" + name, Help: help}
	}
	return &Metrics{
		Sessions: prometheus.NewGauge(prometheus.GaugeOpts(named("sessions", "Open sessions."))),
		Refused:  prometheus.NewCounterVec(named("refused_total", "Rejected connections, by reason."), []string{"reason"}),
		Logins:   prometheus.NewCounterVec(named("logins_total", "Login attempts, by result."), []string{"result"}),
		Commands: prometheus.NewCounterVec(named("commands_total", "Commands by outcome."), []string{"command", "result"}),
		Panics:   prometheus.NewCounter(named("panics_total", "Sessions that ended in a panic.")),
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
	for _, c := range []prometheus.Collector{m.Sessions, m.Refused, m.Logins, m.Commands, m.Panics} {
		f(c)
	}
}
