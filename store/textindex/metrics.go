package textindex

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorumail/quorumail/internal/metric"
)

// Metrics are figures to watch.
type Metrics struct {
	prometheus.Collector
	Indexed  prometheus.Counter // messages
	Waiting  prometheus.Gauge   // messages
	Disk     prometheus.Gauge   // bytes
	Rebuilds prometheus.Counter
}

// NewMetrics returns new metrics. The caller registers them.
func NewMetrics() *Metrics {
	set := new(metric.Set)
	return &Metrics{
		Collector: set,
		Indexed:   set.Counter("quorumail_search_indexed_total", "Messages added to the search index."),
		Waiting:   set.Gauge("quorumail_search_waiting", "Messages waiting to be added to the search index."),
		Disk:      set.Gauge("quorumail_search_disk_bytes", "Disk space used by the search index."),
		Rebuilds:  set.Counter("quorumail_search_rebuilds_total", "Rebuilds of the search index after damage."),
	}
}

// measure notes what the index takes.
func (x *Index) measure() {
	x.mu.RLock()
	defer x.mu.RUnlock()
	if x.db != nil {
		x.cfg.Metrics.Disk.Set(float64(x.db.Metrics().DiskBytes))
	}
}
