package db

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/quorumail/quorumail/jepsen/client"
	"github.com/quorumail/quorumail/jepsen/net"
)

// offSiteLink is each direction between the replica and a node of the main site: 20 Mbit/s, a
// round trip of about 100 ms, and some loss. Network faults come on top of it.
func offSiteLink() net.Rule {
	return net.Rule{Delay: 45 * time.Millisecond, Jitter: 10 * time.Millisecond, Loss: 0.002, BytesPerSecond: 20_000_000 / 8}
}

// OffSite returns a plan with the rule on all links between the replicas and the main site.
func (c *Cluster) OffSite(rule net.Rule) net.Plan {
	var plans []net.Plan
	for _, replica := range c.WithRole(Replica) {
		for _, voter := range c.Voters() {
			plans = append(plans, net.Mesh([]string{replica.name, voter.name}, rule))
		}
	}
	return net.Merge(plans...)
}

// slowOffSiteLinks puts the replicas behind their slow link. On loopback there are no links to slow.
func (c *Cluster) slowOffSiteLinks() error {
	sw, noSwitch := c.cfg.Lab.Switch()
	if noSwitch != nil || !c.cfg.Replica {
		return nil
	}
	return sw.SetBase(c.OffSite(offSiteLink()))
}

// recoveryPoint returns the time up to which the member with the id has all mail, according to a
// status that was requested at the time asked.
func recoveryPoint(s client.Status, id string, asked time.Time) (point time.Time, known bool) {
	for _, m := range s.Members {
		if m.ID == id && m.RecoveryPointSeconds != nil {
			return asked.Add(-time.Duration(*m.RecoveryPointSeconds * float64(time.Second))), true
		}
	}
	return time.Time{}, false
}

// RecoveryPoint returns the time up to which a replica has all mail, as the status of the node
// desk reports it.
func (n *Node) RecoveryPoint(ctx context.Context, desk *Node) (time.Time, error) {
	asked := time.Now()
	s, err := desk.Status(ctx)
	if err != nil {
		return time.Time{}, err
	}
	point, known := recoveryPoint(s, n.ID(), asked)
	if !known {
		return point, fmt.Errorf("%s does not report the recovery point of %s", desk.name, n.name)
	}
	return point, nil
}

// AwaitCaughtUp waits until a replica has everything that was committed before the call. Under
// load it is always a little behind the present.
func (n *Node) AwaitCaughtUp(ctx context.Context) error {
	began := time.Now()
	var committed uint64
	if err := n.c.eventually(ctx, "the commit index", func(ctx context.Context, voter *Node) error {
		s, err := voter.Status(ctx)
		if committed = s.Commit; err == nil && s.State != "leader" {
			return errSelf
		}
		return err
	}); err != nil {
		return err
	}
	asked := time.Now() // no later than the next request
	return n.waitStatus(ctx, "catch up", func(s client.Status) bool {
		point, known := recoveryPoint(s, s.ID, asked)
		asked = time.Now()
		return known && !point.Before(began) && s.Applied >= committed && n.c.hasMembers(s)
	})
}

// DestroyMainSite kills all voters at the same moment. They never return.
func (c *Cluster) DestroyMainSite() {
	voters := c.Voters()
	for _, n := range voters {
		n.signalKill()
	}
	for _, n := range voters {
		c.retire(n)
	}
}

// Promoted is what "quorumail promote" reports.
type Promoted struct {
	RecoveryPoint time.Time `json:"recovery_point"`
}

// Promote makes a replica, running or stopped, a cluster of one, and returns when it serves clients.
func (n *Node) Promote(ctx context.Context) (p Promoted, err error) {
	if err := n.Run(ctx, &p, "promote", "--yes"); err != nil {
		return p, err
	}
	if p.RecoveryPoint.IsZero() {
		return p, errors.New("quorumail promote did not report a recovery point")
	}
	n.note("was promoted")
	return p, n.startAsFounder(ctx)
}
