package imip

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorumail/quorumail/internal/metric"
)

// Metrics count calendar mail and reminders. Only the leader's change.
type Metrics struct {
	prometheus.Collector
	Sent      *prometheus.CounterVec // recipients, by result
	Received  *prometheus.CounterVec // deliveries, by result
	Reminders *prometheus.CounterVec // by result
}

// NewMetrics returns new metrics. The caller registers them.
func NewMetrics() *Metrics {
	set := new(metric.Set)
	return &Metrics{
		Collector: set,
		Sent:      set.CounterVec("quorumail_calendar_mail_sent_total", "Recipients of outgoing calendar mail, by result (submitted, deferred, failed).", "result"),
		Received: set.CounterVec("quorumail_calendar_mail_received_total",
			"Deliveries of calendar mail, by result (applied, refused, spam, unauthenticated, invalid, deferred, failed).", "result"),
		Reminders: set.CounterVec("quorumail_calendar_reminders_total", "Reminders for web push, by result (due, or failed if an event could not be read).", "result"),
	}
}
