package textindex

import "github.com/prometheus/client_golang/prometheus"

// Metrics are figures to watch.
type Metrics struct {
	Indexed  prometheus.Counter // messages
	Waiting  prometheus.Gauge   // messages
	Disk     prometheus.Gauge   // bytes
	Rebuilds prometheus.Counter
}

// NewMetrics makes the figures of one index.
func NewMetrics() *Metrics {
	return &Metrics{
		Indexed:  prometheus.NewCounter(prometheus.CounterOpts{Name: "quorumail_search_indexed_total", Help: "Messages added to the search index."}),
		Waiting:  prometheus.NewGauge(prometheus.GaugeOpts{Name: "quorumail_search_waiting", Help: "Messages waiting to be added to the search index."}),
		Disk:     prometheus.NewGauge(prometheus.GaugeOpts{Name: "quorumail_search_disk_bytes", Help: "Disk space used by the search index."}),
		Rebuilds: prometheus.NewCounter(prometheus.CounterOpts{Name: "quorumail_search_rebuilds_total", Help: "Rebuilds of the search index after damage."}),
	}
}

func (m *Metrics) all() []prometheus.Collector {
	return []prometheus.Collector{m.Indexed, m.Waiting, m.Disk, m.Rebuilds}
}

// Describe implements prometheus.Collector.
func (m *Metrics) Describe(ch chan<- *prometheus.Desc) {
	for _, c := range m.all() {
		c.Describe(ch)
	}
}

// Collect implements prometheus.Collector.
func (m *Metrics) Collect(ch chan<- prometheus.Metric) {
	for _, c := range m.all() {
		c.Collect(ch)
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
