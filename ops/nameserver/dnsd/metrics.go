package dnsd

import (
	"strings"

	"github.com/miekg/dns"
	"github.com/prometheus/client_golang/prometheus"
)

// Metrics are what a server counts.
type Metrics struct {
	answers     *prometheus.CounterVec
	byCode      map[int]prometheus.Counter // of answers: finding a label would take longer than finding a name
	limited     prometheus.Counter
	transfers   prometheus.Counter
	connections prometheus.Gauge
	refused     *prometheus.CounterVec
}

// NewMetrics makes them.
func NewMetrics() *Metrics {
	opts := func(name, help string) prometheus.CounterOpts {
		return prometheus.CounterOpts{Namespace: "quorumail", Subsystem: "nameserver", Name: name, Help: help}
	}
	m := &Metrics{
		answers:     prometheus.NewCounterVec(opts("answers_total", "DNS responses sent by the name server, by response code."), []string{"code"}),
		byCode:      map[int]prometheus.Counter{},
		limited:     prometheus.NewCounter(opts("limited_total", "UDP queries dropped or truncated by response rate limiting.")),
		transfers:   prometheus.NewCounter(opts("transfers_total", "Zone transfers (AXFR and IXFR) sent to secondaries.")),
		connections: prometheus.NewGauge(prometheus.GaugeOpts(opts("connections", "Open DNS over TCP and DNS over TLS connections."))),
		refused:     prometheus.NewCounterVec(opts("refused_connections_total", "Connections rejected by a connection limit, by reason."), []string{"reason"}),
	}
	for _, code := range []int{dns.RcodeSuccess, dns.RcodeFormatError, dns.RcodeServerFailure, dns.RcodeNameError, dns.RcodeNotImplemented, dns.RcodeRefused, dns.RcodeNotAuth} {
		m.byCode[code] = m.answers.WithLabelValues(strings.ToLower(dns.RcodeToString[code]))
	}
	return m
}

func (m *Metrics) count(code int) {
	c := m.byCode[code]
	if c == nil {
		c = m.answers.WithLabelValues("other")
	}
	c.Inc()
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
	return []prometheus.Collector{m.answers, m.limited, m.transfers, m.connections, m.refused}
}
