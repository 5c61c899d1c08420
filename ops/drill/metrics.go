package drill

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorumail/quorumail/ops/health"
)

// Collectors returns the metrics of the last drill that passed or failed. They are 0 without one.
func (s *Service) Collectors() []prometheus.Collector {
	gauge := func(name, help string, of func(*health.Drill) float64) prometheus.Collector {
		return prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help}, func() float64 {
			if now, err := s.local(); err == nil && now.Completed != nil {
				return of(now.Completed)
			}
			return 0
		})
	}
	return []prometheus.Collector{
		gauge("quorumail_drill_last_timestamp_seconds", "When the last completed failover drill ended; 0 if there was none.",
			func(d *health.Drill) float64 { return float64(d.Ended.Unix()) }),
		gauge("quorumail_drill_failed", "1 if the last completed failover drill failed.", func(d *health.Drill) float64 {
			if d.Result == health.DrillFailed {
				return 1
			}
			return 0
		}),
		gauge("quorumail_drill_pause_seconds", "Longest wait of a sender in the last completed failover drill.",
			func(d *health.Drill) float64 { return float64(d.PauseMs) / 1000 }),
		gauge("quorumail_drill_lost_probes", "Probes lost in the last completed failover drill.",
			func(d *health.Drill) float64 { return float64(d.Lost) }),
		gauge("quorumail_drill_duplicated_probes", "Probes duplicated in the last completed failover drill.",
			func(d *health.Drill) float64 { return float64(d.Duplicated) }),
	}
}
