package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
)

// roleMetrics are the figures of a status that depend on the members' roles.
type roleMetrics struct{ role, recoveryPoint, complete, singleCopy, outage, held *prometheus.Desc }

func newRoleMetrics(desc func(name, help string, labels ...string) *prometheus.Desc) roleMetrics {
	return roleMetrics{
		role:          desc("role", "Always 1. The label gives this node's role: store, witness or replica.", "role"),
		recoveryPoint: desc("replica_recovery_point_seconds", "Age of the newest state that an off-site replica holds completely. Absent until it has a complete copy.", "replica"),
		complete:      desc("replica_complete", "1 if an off-site replica has a complete copy, and so a recovery point.", "replica"),
		singleCopy:    desc("single_copy_messages", "Messages whose body is on only one reachable node, in a cluster with a witness (cluster-wide)."),
		outage:        desc("witness_outage_seconds", "How long this witness's disk would last with one store node down, at most a year."),
		held:          desc("witness_held_bytes", "Size of the message bodies that this witness holds."),
	}
}

func (m roleMetrics) describe(ch chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{m.role, m.recoveryPoint, m.complete, m.singleCopy, m.outage, m.held} {
		ch <- d
	}
}

func (m roleMetrics) collect(ch chan<- prometheus.Metric, s admin.Status) {
	gauge := func(d *prometheus.Desc, value float64, labels ...string) {
		ch <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, labels...)
	}
	if s.Role != "" {
		gauge(m.role, 1, s.Role)
		gauge(m.singleCopy, float64(s.SingleCopy))
	}
	if w := s.Witness; w != nil {
		gauge(m.outage, float64(w.OutageSeconds))
		gauge(m.held, float64(w.HeldBytes))
	}
	for name, seconds := range replicasByName(s.Members) {
		if seconds == nil {
			gauge(m.complete, 0, name)
			continue
		}
		gauge(m.complete, 1, name)
		gauge(m.recoveryPoint, *seconds, name)
	}
}

// replicasByName returns the recovery points. While a replica is being replaced, two can share a
// name, and a repeated label would fail the whole scrape; the better one counts.
func replicasByName(members []admin.Member) map[string]*float64 {
	points := map[string]*float64{}
	for _, m := range members {
		known, own := points[m.Name], m.RecoveryPointSeconds
		if m.Is(store.RoleReplica) && (known == nil || own != nil && *own < *known) {
			points[m.Name] = own
		}
	}
	return points
}
