package smtpd

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorumail/quorumail/internal/metric"
)

// Metrics counts what the SMTP listeners of a node do. Several servers may share one.
type Metrics struct {
	prometheus.Collector
	Connections *prometheus.GaugeVec   // quorumail_smtp_connections{mode}
	Refused     *prometheus.CounterVec // quorumail_smtp_refused_connections_total{mode,reason}
	Messages    *prometheus.CounterVec // quorumail_smtp_messages_total{mode,result}: accepted, deferred, refused
	Judged      *prometheus.CounterVec // quorumail_smtp_judged_messages_total{mode,verdict}: accepted, tagged, put off, held, refused, late
	Recipients  *prometheus.CounterVec // quorumail_smtp_recipients_total{mode,result}: accepted, deferred, refused
	Logins      *prometheus.CounterVec // quorumail_smtp_logins_total{mode,result}: accepted, denied, slowed, crowded, unavailable
}

// NewMetrics returns new metrics. The caller registers them.
func NewMetrics() *Metrics {
	set := new(metric.Set)
	return &Metrics{
		Collector:   set,
		Connections: set.GaugeVec("quorumail_smtp_connections", "Open connections.", "mode"),
		Refused:     set.CounterVec("quorumail_smtp_refused_connections_total", "Connections rejected before the greeting, by reason.", "mode", "reason"),
		Messages:    set.CounterVec("quorumail_smtp_messages_total", "Messages, by result.", "mode", "result"),
		Judged:      set.CounterVec("quorumail_smtp_judged_messages_total", "Messages, by filtering verdict.", "mode", "verdict"),
		Recipients:  set.CounterVec("quorumail_smtp_recipients_total", "Recipients, by result.", "mode", "result"),
		Logins:      set.CounterVec("quorumail_smtp_logins_total", "Login attempts, by result.", "mode", "result"),
	}
}
