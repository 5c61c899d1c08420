package metrics

import (
	"maps"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorumail/quorumail/ops/health"
)

func TestOnlyAGrowingDiskHasATimeUntilFull(t *testing.T) {
	registry := prometheus.NewPedanticRegistry()
	registry.MustRegister(Disks(func() (health.Disk, *health.Disk, error) {
		return health.Disk{TotalBytes: 100, FreeBytes: 50, Forecast: health.ForecastUnknown},
			&health.Disk{TotalBytes: 900, FreeBytes: 70, ReserveBytes: 10, DailyBytes: 30, Forecast: health.ForecastGrowing}, nil
	}))
	families, err := registry.Gather()
	got := map[string]float64{}
	for _, f := range families {
		for _, m := range f.GetMetric() {
			got[f.GetName()+" "+m.GetLabel()[0].GetValue()] = m.GetGauge().GetValue()
		}
	}
	want := map[string]float64{
		"quorumail_disk_size_bytes data": 100, "quorumail_disk_available_bytes data": 50,
		"quorumail_disk_size_bytes bodies": 900, "quorumail_disk_available_bytes bodies": 70,
		"quorumail_disk_daily_growth_bytes bodies": 30, "quorumail_disk_full_in_seconds bodies": 2 * 86400,
	}
	if err != nil || !maps.Equal(got, want) {
		t.Errorf("got %v, %v", got, err)
	}
}
