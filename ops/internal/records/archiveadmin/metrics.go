package archiveadmin

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorumail/quorumail/internal/metric"
)

// Metrics are the archive's Prometheus metrics.
type Metrics struct {
	prometheus.Collector
	Entries, Messages, Bytes, Signed, Problems prometheus.Gauge
	Expired                                    prometheus.Counter
	Requests                                   *prometheus.CounterVec
}

// NewMetrics returns metrics that are all zero.
func NewMetrics() *Metrics {
	set := new(metric.Set)
	m := &Metrics{Collector: set}
	m.Entries = set.Gauge("quorumail_archive_entries", "Entries in the archive's chain, including erased ones.")
	m.Messages = set.Gauge("quorumail_archive_messages", "Archived messages that have not been erased.")
	m.Bytes = set.Gauge("quorumail_archive_bytes", "Size of the archived messages before compression.")
	m.Signed = set.Gauge("quorumail_archive_signed_timestamp_seconds", "When the archive's head was last signed; 0 if never.")
	m.Problems = set.Gauge("quorumail_archive_verify_problems", "Problems that the last archive verification on this node found.")
	m.Expired = set.Counter("quorumail_archive_expired_total", "Archived messages that this node erased because of archive.keep.")
	m.Requests = set.CounterVec("quorumail_auditor_requests_total", "Searches, reads and exports by auditors.", "method")
	return m
}

// UpdateMetrics sets the gauges from this node's copy of the state.
func (s *Service) UpdateMetrics(context.Context) {
	v := s.Store.View()
	defer v.Close()
	status, err := statusIn(v)
	if err != nil {
		s.Logger.Warn("failed to read the archive's size", "pkg", "archiveadmin", "err", err)
		return
	}
	s.Metrics.Entries.Set(float64(status.Entries))
	s.Metrics.Messages.Set(float64(status.Messages))
	s.Metrics.Bytes.Set(float64(status.Bytes))
	if status.Signed != nil {
		s.Metrics.Signed.Set(float64(status.Signed.Time.Unix()))
	}
}
