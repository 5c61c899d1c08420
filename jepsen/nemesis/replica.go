package nemesis

import (
	"context"
	"time"

	"github.com/quorumail/quorumail/jepsen/db"
	"github.com/quorumail/quorumail/jepsen/net"
)

// replicaFaults make the replica's link worse than it always is.
func replicaFaults() []Fault {
	return []Fault{
		onOffSiteLink("replica's link is down", net.Rule{Cut: true}),
		onOffSiteLink("replica's link is congested", net.Rule{Loss: 0.05, Jitter: 200 * time.Millisecond, BytesPerSecond: slowLine}),
	}
}

func onOffSiteLink(name string, rule net.Rule) Fault {
	return Fault{Name: name, Family: "network", Needs: db.Replica, Inject: func(_ context.Context, t *Target) (Done, error) {
		sw, err := t.network()
		if err != nil {
			return Done{}, err
		}
		d, err := apply(sw, t.Cluster.OffSite(rule))
		d.Nodes = nameList(t.Cluster.WithRole(db.Replica))
		return d, err
	}}
}
