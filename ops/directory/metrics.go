package directory

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorumail/quorumail/internal/metric"
)

// Metrics counts logins.
type Metrics struct {
	prometheus.Collector
	Hashes     prometheus.Counter     // quorumail_directory_password_hashes_total: Argon2 runs for logins
	Remembered prometheus.Counter     // quorumail_directory_remembered_logins_total: logins without one
	Received   prometheus.Counter     // quorumail_directory_failed_login_batches_total: failed logins that other nodes told of
	Logins     *prometheus.CounterVec // quorumail_directory_logins_total{result}: accepted, denied, slowed, unavailable
	Shared     prometheus.Gauge       // quorumail_directory_shared_passwords: entries of Config.Shared
}

// NewMetrics returns new metrics. The caller registers them.
func NewMetrics() *Metrics {
	set := new(metric.Set)
	return &Metrics{
		Collector:  set,
		Hashes:     set.Counter("quorumail_directory_password_hashes_total", "Password hashes computed to verify logins."),
		Remembered: set.Counter("quorumail_directory_remembered_logins_total", "Logins verified from the cache of recently accepted passwords."),
		Received:   set.Counter("quorumail_directory_failed_login_batches_total", "Batches of failed logins received from other nodes."),
		Shared:     set.Gauge("quorumail_directory_shared_passwords", "Password digests that this node holds for a failover."),
		Logins:     set.CounterVec("quorumail_directory_logins_total", "Logins by result.", "result"),
	}
}
