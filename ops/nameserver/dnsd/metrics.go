package dnsd

import (
	"strings"

	"github.com/miekg/dns"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorumail/quorumail/internal/metric"
)

// Metrics are what a server counts.
type Metrics struct {
	prometheus.Collector
	answers     *prometheus.CounterVec
	byCode      map[int]prometheus.Counter // of answers: finding a label would take longer than finding a name
	limited     prometheus.Counter
	transfers   prometheus.Counter
	connections prometheus.Gauge
	refused     *prometheus.CounterVec
}

// NewMetrics returns new metrics. The caller registers them.
func NewMetrics() *Metrics {
	set := new(metric.Set)
	m := &Metrics{
		Collector:   set,
		answers:     set.CounterVec("quorumail_nameserver_answers_total", "DNS responses sent by the name server, by response code.", "code"),
		byCode:      map[int]prometheus.Counter{},
		limited:     set.Counter("quorumail_nameserver_limited_total", "UDP queries dropped or truncated by response rate limiting."),
		transfers:   set.Counter("quorumail_nameserver_transfers_total", "Zone transfers (AXFR and IXFR) sent to secondaries."),
		connections: set.Gauge("quorumail_nameserver_connections", "Open DNS over TCP and DNS over TLS connections."),
		refused:     set.CounterVec("quorumail_nameserver_refused_connections_total", "Connections rejected by a connection limit, by reason.", "reason"),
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
