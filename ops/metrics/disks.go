package metrics

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorumail/quorumail/ops/health"
)

// Disks reports each of a node's disks and its forecast. get returns nil for bodies if they are on
// the data directory's disk.
func Disks(get func() (data health.Disk, bodies *health.Disk, err error)) prometheus.Collector {
	desc := func(name, help string) *prometheus.Desc {
		return prometheus.NewDesc("quorumail_disk_"+name, help, []string{"disk"}, nil)
	}
	return &disks{get: get,
		size:      desc("size_bytes", "Size of the disk."),
		available: desc("available_bytes", "Free space on the disk."),
		growth:    desc("daily_growth_bytes", "Typical growth per day. Absent while there is too little history."),
		fullIn:    desc("full_in_seconds", "Forecast time until the node stops accepting mail. Absent unless the disk is filling."),
	}
}

type disks struct {
	get                             func() (health.Disk, *health.Disk, error)
	size, available, growth, fullIn *prometheus.Desc
}

func (c *disks) Describe(out chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{c.size, c.available, c.growth, c.fullIn} {
		out <- d
	}
}

func (c *disks) Collect(out chan<- prometheus.Metric) {
	data, bodies, _ := c.get() // a disk that cannot be measured has no size, and doctor reports it
	c.collect(out, "data", data)
	if bodies != nil {
		c.collect(out, "bodies", *bodies)
	}
}

func (c *disks) collect(out chan<- prometheus.Metric, label string, d health.Disk) {
	if d.TotalBytes == 0 {
		return
	}
	gauge := func(desc *prometheus.Desc, value float64) {
		out <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, value, label)
	}
	gauge(c.size, float64(d.TotalBytes))
	gauge(c.available, float64(d.FreeBytes))
	if d.Forecast != health.ForecastUnknown {
		gauge(c.growth, float64(d.DailyBytes))
	}
	if d.DailyBytes > 0 {
		gauge(c.fullIn, float64(max(d.FreeBytes-d.ReserveBytes, 0))/float64(d.DailyBytes)*(24*time.Hour).Seconds())
	}
}
