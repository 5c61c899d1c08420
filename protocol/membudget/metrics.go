package membudget

import "github.com/prometheus/client_golang/prometheus"

// counts are the events since the budget was created.
type counts struct{ waited, busy, tooLarge, evicted int64 }

// Describe implements prometheus.Collector.
func (b *Budget) Describe(ch chan<- *prometheus.Desc) { prometheus.DescribeByCollect(b, ch) }

// Collect implements prometheus.Collector.
func (b *Budget) Collect(ch chan<- prometheus.Metric) {
	if b == nil {
		return
	}
	b.mu.Lock()
	used, waiting, counts := b.usedBytes, len(b.waiters), b.counts
	b.mu.Unlock()
	send := func(kind prometheus.ValueType, name, help string, value int64) {
		ch <- prometheus.MustNewConstMetric(prometheus.NewDesc(name, help, nil, nil), kind, float64(value))
	}
	const gauge, counter = prometheus.GaugeValue, prometheus.CounterValue
	send(gauge, "quorumail_memory_budget_bytes", "Size of the memory budget for requests.", b.sizeBytes)
	send(gauge, "quorumail_memory_used_bytes", "Memory held by requests.", used)
	send(gauge, "quorumail_memory_cached_bytes", "Part of the memory budget used by cached indexes.", b.cachedBytes())
	send(gauge, "quorumail_memory_waiting_requests", "Requests waiting for memory.", int64(waiting))
	send(counter, "quorumail_memory_waits_total", "Times that a request had to wait for memory.", counts.waited)
	send(counter, "quorumail_memory_evictions_total", "Slow clients disconnected to free memory.", counts.evicted)
	refused := prometheus.NewDesc("quorumail_memory_refusals_total", "Rejected memory reservations, by reason.", []string{"reason"}, nil)
	ch <- prometheus.MustNewConstMetric(refused, counter, float64(counts.busy), "busy")
	ch <- prometheus.MustNewConstMetric(refused, counter, float64(counts.tooLarge), "too_large")
}
