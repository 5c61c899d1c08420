package site

import (
	"context"
	"errors"
	"net"
	"slices"
	"time"

	miekg "github.com/miekg/dns"
	"golang.org/x/sync/errgroup"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/cluster/gossip"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/dnsplan"
	"github.com/quorumail/quorumail/ops/nameserver"
	"github.com/quorumail/quorumail/ops/node/internal/ready"
	"github.com/quorumail/quorumail/store/state"
)

// silentAfter is how long a node's gossip heartbeat may be missing before DNS stops sending clients
// there. Nodes send two heartbeats a second.
const silentAfter = 1500 * time.Millisecond

// HasZones reports whether the site serves DNS zones of its own.
func (s *Site) HasZones() bool { return len(s.Zones.Zones()) > 0 }

// KeepsZones reports whether this node updates the zones. A starting node does not: it has not read
// its front ends and its certificate yet, and would remove their records.
func (s *Site) KeepsZones() bool {
	if s.Ready.Stage() != ready.Starting {
		s.started.Store(true)
	}
	switch leader := s.Cluster.Leader(); {
	case leader == "" || !s.started.Load():
		return false
	case leader == s.ID:
		return true
	default:
		v := s.Replica.View()
		defer v.Close()
		members, err := s.Planner.Members(v)
		return err == nil && string(s.ID) == dnsplan.ZoneKeeper(members, string(leader), func(id string) bool {
			return s.Roster.Alive(cluster.ServerID(id))
		})
	}
}

// Content returns what the zones should publish. It implements nameserver.Config.Site.
func (s *Site) Content(v *state.View, holds func(string) bool) (site nameserver.Site, err error) {
	planner := *s.Planner
	keys := planner.DKIM
	planner.DKIM = func(v *state.View, domain string) ([]admin.DKIMKeys, error) {
		if !holds("_domainkey." + domain) {
			return nil, nil // decrypting keys is slow
		}
		return keys(v, domain)
	}
	if site.Plans, err = planner.Plans(v); err != nil {
		return site, err
	}
	site.ClientName, site.Balanced = config.ClientName(s.Lookup), len(s.Node.Listeners.ProxyFrom) > 0
	if f, ok := planner.ClientFront(); ok {
		site.Balanced = f.Balanced
	}
	site.ClientNames = slices.DeleteFunc(config.ClientNames(s.Lookup), func(name string) bool { return net.ParseIP(name) != nil })
	site.Hosts, err = s.hosts(v)
	return site, err
}

// hosts returns the public machines, and those that only send mail or serve DNS.
func (s *Site) hosts(v *state.View) (hosts []nameserver.Host, err error) {
	members, err := s.Planner.Members(v)
	fronts := s.frontEndHosts()
	for _, m := range members {
		hosts = append(hosts, nameserver.Host{ID: m.ID, Hostname: m.Hostname, Addrs: m.Reachable(), Ports: m.Ports, Public: len(fronts) == 0, NameServer: m.NameServer})
	}
	for _, f := range s.Gateway.List() {
		if f.Ports["smtp"] != 0 && s.Planner.Unpublished(f) { // listed only for its finding
			hosts = append(hosts, nameserver.Host{ID: f.ID, Hostname: f.Hostname, FrontEnd: true})
		}
	}
	return append(hosts, fronts...), err
}

func (s *Site) frontEndHosts() (hosts []nameserver.Host) {
	for _, f := range s.Planner.Fronts() {
		h := nameserver.Host{ID: f.ID, Hostname: f.Hostname, Addrs: dnsplan.NodeOf(f).Reachable(), Ports: f.Ports, Public: true, FrontEnd: true, Foreseen: !f.Files}
		if f.Key != nil {
			h.Keys = [][]byte{f.Key}
		}
		if h.Keys != nil && !f.Files {
			h.Keys = append(h.Keys, s.Shared.PublicKeys()...)
		}
		hosts = append(hosts, h)
	}
	return hosts
}

// HostReady reports whether DNS should send clients to a node or front end now.
func (s *Site) HostReady(id string) bool {
	if cluster.ServerID(id) == s.ID {
		return s.Ready.Check() == nil
	}
	if s.Gateway.Ready(id) {
		return true
	}
	g := s.Talker.Member(cluster.ServerID(id))
	return g.Ready && g.State == gossip.Alive && time.Since(g.Heard) < silentAfter
}

// AwaitRevision returns when all other live name servers serve a revision of the zones.
func (s *Site) AwaitRevision(ctx context.Context, request []byte) error {
	v := s.Replica.View()
	members, err := s.Planner.Members(v)
	v.Close()
	var calls errgroup.Group
	for _, m := range members {
		id := cluster.ServerID(m.ID)
		alive := func() bool { return s.Roster.Alive(id) }
		if id == s.ID || !m.NameServer || !alive() {
			continue
		}
		calls.Go(func() error {
			for ; alive(); time.Sleep(100 * time.Millisecond) { // gossip reports a dead node as alive for a moment
				if _, err := s.Cluster.Call(ctx, id, nameserver.MethodRevision, request); err == nil || ctx.Err() != nil && alive() {
					return err
				}
			}
			return nil
		})
	}
	return errors.Join(err, calls.Wait())
}

// LANZones shows the site's zones to the resolver, but only while it serves the LAN. Otherwise mail
// follows the public DNS: a zone that is incomplete and not yet delegated must not hide real names.
type LANZones struct {
	Site      *Site
	ServesLAN func() bool
}

// Holds reports whether the resolver should answer a name from the site's zones.
func (z LANZones) Holds(name string) bool { return z.ServesLAN() && z.Site.Zones.Holds(name) }

// Answer answers a query from the site's zones.
func (z LANZones) Answer(query *miekg.Msg) *miekg.Msg { return z.Site.Zones.Answer(query) }
