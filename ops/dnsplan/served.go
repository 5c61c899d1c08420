package dnsplan

import (
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/store/state"
)

// Member is a node with its id.
type Member struct {
	ID         string
	KnowsZones bool // its program has the name server
	Node
}

// Members are the store nodes that have said their hostnames, in the order of these. Their ports are those that mail clients are told.
func (p *Planner) Members(v *state.View) (members []Member, err error) {
	servers, err := storeNodes(v)
	if err != nil {
		return nil, err
	}
	for _, server := range servers {
		n, ok, err := announcedNode(v, server.Id)
		if err != nil {
			return nil, err
		}
		m := Member{ID: server.Id, Node: n}
		if server.Id == p.Self {
			m.Node = p.self()
		} else if !ok {
			continue
		}
		if m.KnowsZones = m.Ports != nil; !m.KnowsZones { // an older program does not say
			m.Ports = p.self().Ports
		}
		if slices.ContainsFunc(slices.Collect(maps.Values(m.Ports)), func(port uint16) bool { return port != 0 }) {
			maps.Copy(m.Ports, config.ClientsPorts.From(p.Lookup))
		}
		members = append(members, m)
	}
	slices.SortStableFunc(members, func(a, b Member) int { return strings.Compare(a.Hostname, b.Hostname) })
	return members, nil
}

// ZoneKeeper is the id of the member that keeps the site's zones up to date: the leader, or while its program knows none, the first living one whose does.
func ZoneKeeper(members []Member, leader string, alive func(id string) bool) string {
	if slices.ContainsFunc(members, func(m Member) bool { return m.ID == leader && m.KnowsZones }) {
		return leader
	}
	for _, m := range members {
		if m.KnowsZones && alive(m.ID) {
			return m.ID
		}
	}
	return ""
}

// Reachable are the addresses that a zone of our own gives out for the node.
func (n Node) Reachable() []netip.Addr {
	if len(n.Addrs) == 0 && n.Loopback.IsValid() {
		return []netip.Addr{n.Loopback}
	}
	return n.Addrs
}

// loopback is the address of a node that only its own machine reaches, as in a trial.
func loopback(cfg *config.Config) netip.Addr {
	if at, err := netip.ParseAddrPort(cfg.Listeners.SMTP); err == nil && at.Addr().IsLoopback() {
		return at.Addr().Unmap()
	}
	return netip.Addr{}
}

// Plans are those of all domains as a view has them, without a read barrier. They do not depend on which listeners this node has: any member may lead.
func (p *Planner) Plans(v *state.View) (plans []admin.DNSDomain, err error) {
	domains, err := v.Domains()
	if err != nil {
		return nil, err
	}
	ports, err := p.memberPorts(v)
	if err != nil {
		return nil, err
	}
	sites, err := p.sitesOf(v, domains, ports)
	for _, s := range sites {
		plans = append(plans, s.Plan())
	}
	return plans, err
}
