package pop3d

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorumail/quorumail/internal/metric"
)

// Metrics are the figures of all Servers that share them.
type Metrics struct {
	prometheus.Collector
	Sessions prometheus.Gauge       // open now
	Refused  *prometheus.CounterVec // connections not served, by reason: sessions, address
	Logins   *prometheus.CounterVec // by result: ok, denied, slowed, crowded, in use, unavailable
	Commands *prometheus.CounterVec // by command and result: ok, err
	Deleted  prometheus.Counter     // messages
	Panics   prometheus.Counter     // sessions that ended in a panic
}

// NewMetrics returns new metrics. The caller registers them.
func NewMetrics() *Metrics {
	set := new(metric.Set)
	return &Metrics{
		Collector: set,
		Sessions:  set.Gauge("quorumail_pop3_sessions", "Open sessions."),
		Refused:   set.CounterVec("quorumail_pop3_refused_total", "Rejected connections, by reason.", "reason"),
		Logins:    set.CounterVec("quorumail_pop3_logins_total", "Login attempts, by result.", "result"),
		Commands:  set.CounterVec("quorumail_pop3_commands_total", "Commands by outcome.", "command", "result"),
		Deleted:   set.Counter("quorumail_pop3_deleted_total", "Messages deleted by POP3 clients."),
		Panics:    set.Counter("quorumail_pop3_panics_total", "Sessions that ended in a panic."),
	}
}
