package renewal

import "github.com/prometheus/client_golang/prometheus"

// How an order ends.
const (
	resultIssued    = "issued"
	resultValidated = "validated" // names that had failed have passed a trial
	resultRefused   = "refused"   // because of some of its names
	resultFailed    = "failed"    // as a whole
)

// Metrics are the figures of a Service.
type Metrics struct {
	Orders   *prometheus.CounterVec // by result
	Answered *prometheus.CounterVec // by type of challenge
}

// NewMetrics makes a set of figures, registered nowhere.
func NewMetrics() *Metrics {
	const prefix = "quorumail_acme_"
	return &Metrics{
		Orders:   prometheus.NewCounterVec(prometheus.CounterOpts{Name: prefix + "orders_total", Help: "ACME orders finished by this node, by result."}, []string{"result"}),
		Answered: prometheus.NewCounterVec(prometheus.CounterOpts{Name: prefix + "challenges_total", Help: "ACME http-01 and tls-alpn-01 challenges answered by this node."}, []string{"type"}),
	}
}

// Describe implements prometheus.Collector.
func (m *Metrics) Describe(ch chan<- *prometheus.Desc) {
	m.Orders.Describe(ch)
	m.Answered.Describe(ch)
}

// Collect implements prometheus.Collector.
func (m *Metrics) Collect(ch chan<- prometheus.Metric) {
	m.Orders.Collect(ch)
	m.Answered.Collect(ch)
}
