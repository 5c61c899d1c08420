package jobs

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorumail/quorumail/ops/health"
)

// Collector returns the backup metrics, which are computed at each scrape.
func (s *Service) Collector() prometheus.Collector {
	verified := prometheus.NewDesc("quorumail_backup_last_verified_timestamp_seconds",
		"Time of the newest verified backup that is not known to be missing or damaged; 0 if there is none.", nil, nil)
	failing := prometheus.NewDesc("quorumail_backup_failing",
		"1 if the last backup or verification failed, backups are missing, or scheduled backups are paused.", nil, nil)
	return prometheus.CollectorFunc(func(ch chan<- prometheus.Metric) {
		taken, failure := s.figures()
		var seconds, failed float64
		if !taken.IsZero() {
			seconds = float64(taken.Unix())
		}
		if failure {
			failed = 1
		}
		ch <- prometheus.MustNewConstMetric(verified, prometheus.GaugeValue, seconds)
		ch <- prometheus.MustNewConstMetric(failing, prometheus.GaugeValue, failed)
	})
}

func (s *Service) figures() (verified time.Time, failing bool) {
	r, err := s.local()
	var status health.Backups
	if err == nil && s.status != nil {
		status, err = s.status.RecordedBackups()
	}
	if err != nil {
		return time.Time{}, true
	}
	return status.Current().Verified.Taken, r.failure() != "" || r.paused() || status.Last.Missing || status.Last.Failure != ""
}
