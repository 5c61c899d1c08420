package nemesis

import (
	"context"
	"math/bits"
	"slices"

	"github.com/quorumail/quorumail/jepsen/db"
	"github.com/quorumail/quorumail/jepsen/lab"
	"github.com/quorumail/quorumail/jepsen/net"
)

// harm is what the faults of one period do to the voters that there were before.
type harm struct {
	voters []string
	leader string // "": unknown
	down   []string
	links  net.Plan
}

func newHarm(ctx context.Context, c *db.Cluster) *harm {
	h := &harm{voters: nameList(c.Voters())}
	if len(h.voters) > 0 {
		if leader, err := c.Leader(ctx); err == nil {
			h.leader = leader.Name()
		}
	}
	return h
}

func (h *harm) mayHaveHitLeader(hit []string) bool {
	return len(hit) > 0 && (h.leader == "" || slices.Contains(hit, h.leader))
}

// none is Done.Down of a fault that takes no node out of service.
var none = []string{}

// oneAtATime is Done.Down of a fault that goes from node to node.
func oneAtATime(t *Target) []string { return nameList(t.Cluster.Voters()[:1]) }

// everyNode is Done.Down of a fault that keeps mail from reaching any node.
func everyNode(t *Target) []string { return nameList(t.Cluster.Nodes()) }

func (h *harm) add(d Done) {
	if d.Down == nil {
		d.Down = d.Nodes
	}
	h.down, h.links = append(h.down, d.Down...), net.Merge(h.links, d.Links)
}

// leavesQuorum reports whether a majority of the voters is in service, with no link between them or to the clients cut.
// A link that is only slow or lossy counts as working, and gossip is not needed.
func (h *harm) leavesQuorum() bool {
	for set := range uint(1) << len(h.voters) {
		if 2*bits.OnesCount(set) > len(h.voters) && h.works(set) {
			return true
		}
	}
	return false
}

// works takes a set of voters, one bit for each.
func (h *harm) works(set uint) bool {
	cutsRaft := func(r net.Rule) bool { return r.Cut && (len(r.Ports) == 0 || slices.Contains(r.Ports, db.PortCluster)) }
	cut := func(from, to string) bool {
		return slices.ContainsFunc(h.links[net.Link{From: from, To: to}], cutsRaft)
	}
	for i, from := range h.voters {
		for j, to := range h.voters {
			if set>>i&(set>>j)&1 == 1 && (slices.Contains(h.down, from) || cut(lab.Clients, from) || cut(from, to)) {
				return false
			}
		}
	}
	return true
}
