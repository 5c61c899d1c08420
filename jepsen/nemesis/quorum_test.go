package nemesis

import (
	"testing"

	"github.com/quorumail/quorumail/jepsen/db"
	"github.com/quorumail/quorumail/jepsen/net"
)

func TestWhichFaultsLeaveAQuorum(t *testing.T) {
	all := []string{"a", "b", "c"}
	links := func(p net.Plan) Done { return Done{Nodes: all, Down: none, Links: p} }
	isolated, apart := links(net.Isolate("a", all, net.In)), net.Split(all[:1], all[1:2], all[2:])
	for name, c := range map[string]struct {
		faults []Done
		want   bool
	}{
		"one down":                  {[]Done{{Nodes: all[:1]}}, true},
		"two down":                  {[]Done{{Nodes: all[:2]}}, false},
		"one and the replica down":  {[]Done{{Nodes: []string{"a", "replica"}}}, true},
		"the isolated one down":     {[]Done{isolated, {Nodes: all[:1]}}, true},
		"one isolated, other down":  {[]Done{isolated, {Nodes: all[1:2]}}, false},
		"bridge":                    {[]Done{links(net.Bridge(all[:1], "b", all[2:]))}, true},
		"bridge without its middle": {[]Done{links(net.Bridge(all[:1], "b", all[2:])), {Nodes: all[1:2]}}, false},
		"lossy":                     {[]Done{links(net.Mesh(all, net.Rule{Loss: 0.05}))}, true},
		"no gossip":                 {[]Done{links(apart.On(db.PortGossip))}, true},
		"no Raft":                   {[]Done{links(apart.On(db.PortCluster))}, false},
	} {
		h := harm{voters: all}
		for _, d := range c.faults {
			h.add(d)
		}
		if h.leavesQuorum() != c.want {
			t.Errorf("%s: want %v", name, c.want)
		}
	}
}
