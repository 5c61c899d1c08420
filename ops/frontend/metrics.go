package frontend

import "github.com/prometheus/client_golang/prometheus"

// Metrics are the figures of a front end.
type Metrics struct {
	connections *prometheus.GaugeVec
	refused     *prometheus.CounterVec
	moves       *prometheus.CounterVec
	stores      prometheus.GaugeFunc
}

func newMetrics(f *FrontEnd) *Metrics {
	return &Metrics{
		connections: prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "quorumail_frontend_connections", Help: "Open client connections."}, []string{"listener"}),
		refused: prometheus.NewCounterVec(prometheus.CounterOpts{Name: "quorumail_frontend_refused_total", Help: "Connections that the front end rejected."},
			[]string{"listener", "reason"}),
		moves: prometheus.NewCounterVec(prometheus.CounterOpts{Name: "quorumail_frontend_failovers_total", Help: "Sessions that lost their store node, by whether they were resumed or ended."},
			[]string{"result"}),
		stores: prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "quorumail_frontend_stores_ready", Help: "Store nodes that accept sessions."}, func() float64 {
			ready := map[string]bool{}
			for _, s := range f.Stores() {
				if s.Ready {
					ready[s.ID] = true
				}
			}
			return float64(len(ready))
		}),
	}
}

// Collectors are all of them.
func (m *Metrics) Collectors() []prometheus.Collector {
	return []prometheus.Collector{m.connections, m.refused, m.moves, m.stores}
}
