package textindex

import (
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"

	"github.com/quorumail/quorumail/internal/metric"
)

// Metrics are figures to watch. Waiting, Lag and Disk are brought up to date when Collector collects.
type Metrics struct {
	prometheus.Collector
	Indexed  prometheus.Counter // messages
	Copied   prometheus.Counter // those of Indexed that another node has read
	Waiting  prometheus.Gauge   // messages
	Lag      prometheus.Gauge   // seconds
	Disk     prometheus.Gauge   // bytes
	Rebuilds prometheus.Counter

	index *atomic.Pointer[Index] // that Waiting, Lag and Disk are about
}

// NewMetrics returns new metrics. The caller registers them.
func NewMetrics() *Metrics {
	set := new(collector)
	return &Metrics{
		Collector: set,
		index:     &set.index,
		Indexed:   set.Counter("quorumail_search_indexed_total", "Messages added to the search index."),
		Copied:    set.Counter("quorumail_search_copied_total", "Indexed messages whose words were copied from another node."),
		Waiting:   set.Gauge("quorumail_search_waiting", "Messages waiting to be added to the search index. 0 means that every message is indexed."),
		Lag:       set.Gauge("quorumail_search_lag_seconds", "How long the oldest message that is not in the search index has waited on this node."),
		Disk:      set.Gauge("quorumail_search_disk_bytes", "Disk space used by the search index."),
		Rebuilds:  set.Counter("quorumail_search_rebuilds_total", "Rebuilds of the search index after damage."),
	}
}

// collector measures the index before it collects.
type collector struct {
	metric.Set
	index atomic.Pointer[Index]
}

// Collect implements prometheus.Collector. It counts the messages that have arrived since Run last
// looked, so the result does not depend on what Run is doing. All values are of the same moment.
func (c *collector) Collect(ch chan<- prometheus.Metric) {
	x := c.index.Load()
	if x == nil {
		c.Set.Collect(ch)
		return
	}
	for _, m := range c.measure(x) {
		ch <- m
	}
}

func (c *collector) measure(x *Index) (all []prometheus.Metric) {
	x.backlog.mu.Lock()
	defer x.backlog.mu.Unlock()
	if !x.backlog.closed {
		_ = x.update() // Run meets the same error, and logs it
		x.setGauges()
	}
	m := x.cfg.Metrics
	for _, live := range []prometheus.Metric{m.Indexed, m.Copied, m.Waiting, m.Lag, m.Disk, m.Rebuilds} {
		all = append(all, freeze(live))
	}
	return all
}

// setGauges needs x.backlog.mu.
func (x *Index) setGauges() {
	waiting, lag, now := 0, time.Duration(0), time.Now()
	for j := range x.backlog.all {
		waiting += j.waiting + j.deferred
		lag = max(lag, j.lag(now))
	}
	x.cfg.Metrics.Lag.Set(lag.Seconds())
	x.cfg.Metrics.Waiting.Set(float64(waiting))
	x.mu.RLock()
	defer x.mu.RUnlock()
	if x.db != nil {
		x.cfg.Metrics.Disk.Set(float64(x.db.Metrics().DiskBytes))
	}
}

// freeze returns the present value of a counter or gauge without labels. A registry reads a metric
// some time after it was collected, so related values must be frozen in order to agree.
func freeze(m prometheus.Metric) prometheus.Metric {
	var value dto.Metric
	if err := m.Write(&value); err != nil {
		return prometheus.NewInvalidMetric(m.Desc(), err)
	}
	if value.Counter != nil {
		return prometheus.MustNewConstMetric(m.Desc(), prometheus.CounterValue, value.Counter.GetValue())
	}
	return prometheus.MustNewConstMetric(m.Desc(), prometheus.GaugeValue, value.Gauge.GetValue())
}
