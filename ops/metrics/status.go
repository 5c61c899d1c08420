package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorumail/quorumail/ops/admin"
)

// statusGauge is one figure of a node's status.
type statusGauge struct {
	desc *prometheus.Desc
	of   func(admin.Status) float64
}

type status struct {
	get    func() (admin.Status, error)
	info   *prometheus.Desc // quorumail_info{version,node} 1
	gauges []statusGauge
	roles  roleMetrics
}

// Status makes figures of a node's part in the cluster, asked for at each scrape. When get fails, the scrape shows the error in their place.
func Status(get func() (admin.Status, error)) prometheus.Collector {
	desc := func(name, help string, labels ...string) *prometheus.Desc {
		return prometheus.NewDesc("quorumail_"+name, help, labels, nil)
	}
	truth := func(b bool) float64 {
		if b {
			return 1
		}
		return 0
	}
	return &status{get: get, roles: newRoleMetrics(desc), info: desc("info", "Always 1. The labels give the node name and version.", "version", "node"), gauges: []statusGauge{
		{desc("ready", "1 if this node is ready to serve clients."), func(s admin.Status) float64 { return truth(s.Ready) }},
		{desc("drained", "1 if this node serves no clients because an administrator has drained it."), func(s admin.Status) float64 { return truth(s.Drained) }},
		{desc("raft_leader", "1 if this node is the Raft leader."), func(s admin.Status) float64 { return truth(s.State == "leader") }},
		{desc("raft_leader_known", "1 if this node knows the current Raft leader."), func(s admin.Status) float64 { return truth(s.Leader != "") }},
		{desc("raft_term", "Current Raft term."), func(s admin.Status) float64 { return float64(s.Term) }},
		{desc("raft_last_index", "Index of the last entry in this node's log."), func(s admin.Status) float64 { return float64(s.Last) }},
		{desc("raft_commit_index", "Index of the last entry that this node knows to be committed."), func(s admin.Status) float64 { return float64(s.Commit) }},
		{desc("raft_applied_index", "Index of the last entry that this node has applied."), func(s admin.Status) float64 { return float64(s.Applied) }},
		{desc("raft_lag", "Committed log entries that this node has not applied yet."), func(s admin.Status) float64 { return float64(s.Commit - min(s.Commit, s.Applied)) }},
		{desc("gossip_alive", "Cluster members that gossip reports as alive, including this node."), func(s admin.Status) float64 {
			n := 0
			for _, m := range s.Members {
				n += int(truth(m.Alive))
			}
			return float64(n)
		}},
		{desc("gossip_members", "Cluster members, alive or not, including this node."), func(s admin.Status) float64 { return float64(len(s.Members)) }},
		{desc("raft_voters", "Voting nodes."), func(s admin.Status) float64 {
			n := 0
			for _, m := range s.Members {
				n += int(truth(m.Voter))
			}
			return float64(n)
		}},
		{desc("queue_in", "Recipients in the incoming queue, waiting for filtering or routing (cluster-wide)."), func(s admin.Status) float64 { return float64(s.Queues.In) }},
		{desc("queue_local", "Recipients in the local queue, whose mailbox cannot accept the message yet (cluster-wide)."), func(s admin.Status) float64 { return float64(s.Queues.Local) }},
		{desc("queue_remote", "Recipients in the remote queue (cluster-wide)."), func(s admin.Status) float64 { return float64(s.Queues.Remote) }},
		{desc("queue_held", "Held recipients in all queues (cluster-wide)."), func(s admin.Status) float64 { return float64(s.Queues.Held) }},
		{desc("client_certificate_expiry_timestamp_seconds", "Expiry time of the TLS certificate that this node presents to clients; 0 if there is none yet."), func(s admin.Status) float64 {
			if s.CertificateUntil.IsZero() {
				return 0
			}
			return float64(s.CertificateUntil.Unix())
		}},
		{desc("missing_bodies", "Message bodies that this node must fetch from other nodes (capped at 10,000)."), func(s admin.Status) float64 { return float64(s.Missing) }},
	}}
}

// Describe implements prometheus.Collector.
func (s *status) Describe(ch chan<- *prometheus.Desc) {
	ch <- s.info
	s.roles.describe(ch)
	for _, g := range s.gauges {
		ch <- g.desc
	}
}

// Collect implements prometheus.Collector.
func (s *status) Collect(ch chan<- prometheus.Metric) {
	st, err := s.get()
	if err != nil {
		ch <- prometheus.NewInvalidMetric(s.info, err)
		return
	}
	ch <- prometheus.MustNewConstMetric(s.info, prometheus.GaugeValue, 1, st.Version, st.Name)
	s.roles.collect(ch, st)
	for _, g := range s.gauges {
		ch <- prometheus.MustNewConstMetric(g.desc, prometheus.GaugeValue, g.of(st))
	}
}
