package tier

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorumail/quorumail/internal/metric"
)

type metrics struct {
	set      metric.Set
	reads    *prometheus.CounterVec
	requests *prometheus.CounterVec
	bytes    *prometheus.CounterVec
}

func newMetrics() *metrics {
	m := &metrics{}
	m.reads = m.set.CounterVec("quorumail_tier_reads_total", "Reads of tiered message bodies, including those from the cache, by result.", "result")
	m.requests = m.set.CounterVec("quorumail_tier_requests_total", "Uploads and ranged downloads of packs, by result.", "direction", "result")
	m.bytes = m.set.CounterVec("quorumail_tier_transferred_bytes_total", "Bytes of packs uploaded to and requested from the object store.", "direction")
	for _, result := range []string{"ok", "unavailable", "damaged"} {
		m.reads.WithLabelValues(result) // shown from the start, so that a first failure is a change
	}
	for _, direction := range []string{"upload", "download"} {
		m.bytes.WithLabelValues(direction)
		m.requests.WithLabelValues(direction, "ok")
		m.requests.WithLabelValues(direction, "failed")
	}
	return m
}

func (m *metrics) transferred(direction, name string, sizeBytes int64, err error) {
	switch {
	case name == labelName:
	case err != nil:
		m.requests.WithLabelValues(direction, "failed").Inc()
	default:
		m.requests.WithLabelValues(direction, "ok").Inc()
		m.bytes.WithLabelValues(direction).Add(float64(sizeBytes))
	}
}

// Collector returns the tier's metrics.
func (s *Service) Collector() prometheus.Collector {
	return prometheus.CollectorFunc(func(ch chan<- prometheus.Metric) {
		s.cfg.Reader.metrics.set.Collect(ch)
		t, _, err := s.local()
		if err != nil {
			return
		}
		gauge := func(name, help string, value int64) {
			ch <- prometheus.MustNewConstMetric(prometheus.NewDesc(name, help, nil, nil), prometheus.GaugeValue, float64(value))
		}
		gauge("quorumail_tier_messages", "Messages whose bodies are in the object store.", t.Totals.LiveBodies)
		gauge("quorumail_tier_object_bytes", "Size of all packs in the object store.", t.Totals.SizeBytes)
		gauge("quorumail_tier_damaged_objects", "Packs that are missing or damaged and not yet repaired.", t.Totals.DamagedPacks)
	})
}
