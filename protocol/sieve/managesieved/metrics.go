package managesieved

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorumail/quorumail/internal/metric"
)

// Metrics are the figures of all Servers that share them.
type Metrics struct {
	prometheus.Collector
	Sessions prometheus.Gauge       // open now
	Refused  *prometheus.CounterVec // connections not served, by reason: sessions, address
	Logins   *prometheus.CounterVec // by result: ok, denied, slowed, crowded, unavailable
	Commands *prometheus.CounterVec // by command and result: ok, no, bye
	Panics   prometheus.Counter     // sessions that ended in a panic
}

// NewMetrics returns new metrics. The caller registers them.
func NewMetrics() *Metrics {
	set := new(metric.Set)
	return &Metrics{
		Collector: set,
		Sessions:  set.Gauge("quorumail_managesieve_sessions", "Open sessions."),
		Refused:   set.CounterVec("quorumail_managesieve_refused_total", "Rejected connections, by reason.", "reason"),
		Logins:    set.CounterVec("quorumail_managesieve_logins_total", "Login attempts, by result.", "result"),
		Commands:  set.CounterVec("quorumail_managesieve_commands_total", "Commands by outcome.", "command", "result"),
		Panics:    set.Counter("quorumail_managesieve_panics_total", "Sessions that ended in a panic."),
	}
}
