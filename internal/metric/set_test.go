package metric

import (
	"testing"

	"github.com/prometheus/client_golang/prometheus"
)

func TestSetExportsEveryMetric(t *testing.T) {
	set := new(Set)
	set.Counter("a", "help").Inc()
	set.CounterVec("b", "help", "label").WithLabelValues("x").Inc()
	set.Gauge("c", "help").Inc()
	set.GaugeVec("d", "help", "label").WithLabelValues("x").Inc()
	set.Histogram("e", "help", []float64{1}).Observe(1)
	set.HistogramVec("f", "help", []float64{1}, "label").WithLabelValues("x").Observe(1)
	set.SummaryVec("g", "help", "label").WithLabelValues("x").Observe(1)

	registry := prometheus.NewPedanticRegistry() // fails if a collected metric was not described
	registry.MustRegister(set)
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	var names string
	for _, family := range families {
		names += family.GetName()
	}
	if names != "abcdefg" {
		t.Errorf("gathered the metrics %q, want abcdefg", names)
	}
}
