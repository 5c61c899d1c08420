package dnsplan

import (
	"cmp"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/config"
)

// FaceOf is a front end as the world sees it.
func FaceOf(cfg *config.Config) admin.Face {
	links, _ := net.InterfaceAddrs() // without them only the configuration counts
	return admin.Face{Addresses: publicAddrs(cfg, links), Loopback: loopback(cfg), Balanced: len(cfg.Listeners.ProxyFrom) > 0}
}

// Fronts are the front ends that the world is sent to: those that have been ready, and take mail. Their ports are those that mail programs are told.
// The first has the most listeners and stands for all, so that a gateway for SMTP alone takes nothing away.
func (p *Planner) Fronts() (fronts []admin.FrontEnd) {
	if p.FrontEnds == nil {
		return nil
	}
	for _, f := range p.FrontEnds() {
		if f.Ports["smtp"] != 0 && !p.Unpublished(f) {
			if p.Node != nil && !loopback(p.Node).IsValid() {
				f.Loopback = netip.Addr{} // only a trial on one machine publishes such an address
			}
			f.Ports = maps.Clone(f.Ports)
			for listener, port := range config.ClientsPorts.From(p.Lookup) {
				if f.Ports[listener] != 0 {
					f.Ports[listener] = port
				}
			}
			fronts = append(fronts, f)
		}
	}
	slices.SortStableFunc(fronts, func(a, b admin.FrontEnd) int {
		return cmp.Or(cmp.Compare(len(clientPorts(b.Ports)), len(clientPorts(a.Ports))), strings.Compare(a.Hostname, b.Hostname))
	})
	return fronts
}

// Unpublished reports whether a front end's name would not resolve, because it is in one of the
// site's zones and its public address is unknown. Nobody is directed to such a front end.
func (p *Planner) Unpublished(f admin.FrontEnd) bool {
	if len(f.Addresses) > 0 || p.LacksAddress == nil || f.Loopback.IsValid() && loopback(p.Node).IsValid() {
		return false
	}
	return p.LacksAddress(f.Hostname)
}

// ClientFront returns the front end whose name and ports mail clients are given. There is none
// while all front ends only accept mail from other servers.
func (p *Planner) ClientFront() (f admin.FrontEnd, ok bool) {
	if fronts := p.Fronts(); len(fronts) > 0 && len(clientPorts(fronts[0].Ports)) > 0 {
		return fronts[0], true
	}
	return f, false
}

// clientPorts are those that are on, and are not for other servers.
func clientPorts(ports map[string]uint16) map[string]uint16 {
	ports = maps.Clone(ports)
	maps.DeleteFunc(ports, func(listener string, port uint16) bool { return port == 0 || listener == "smtp" })
	return ports
}

// servingClients returns the front ends that serve mail clients or, if there are none, the store nodes.
func (s Site) servingClients() []Node {
	if s.Senders == nil {
		return s.Nodes
	}
	if nodes := slices.DeleteFunc(slices.Clone(s.Nodes), func(n Node) bool { return len(clientPorts(n.Ports)) == 0 }); len(nodes) > 0 {
		return nodes
	}
	return s.Senders
}

func (s Site) servesClients(host string) bool {
	return slices.ContainsFunc(s.servingClients(), func(n Node) bool { return n.Hostname == host })
}

// NodeOf is a front end as a Node.
func NodeOf(f admin.FrontEnd) Node {
	return Node{Hostname: f.Hostname, Addrs: f.Addresses, Ports: f.Ports, Loopback: f.Loopback}
}

// putBehind has the world reach front ends, if there are any. The store nodes still send.
func (s *Site) putBehind(fronts []admin.FrontEnd) {
	if len(fronts) == 0 {
		return
	}
	s.Senders, s.Nodes = s.Nodes, nil
	if first := fronts[0]; len(clientPorts(first.Ports)) > 0 {
		s.Ports, s.Balanced, s.HTTP = first.Ports, first.Balanced, first.Ports["http"] != 0
	}
	for _, f := range fronts {
		s.Nodes = withNode(s.Nodes, NodeOf(f))
	}
}

// sending returns the nodes that send mail, each with its source addresses as Addrs.
func (s Site) sending() []Node {
	nodes := slices.Clone(s.Nodes)
	if s.Senders != nil {
		nodes = slices.Clone(s.Senders)
	}
	for i, n := range nodes {
		nodes[i].Addrs = n.sourcesOrAddrs()
	}
	return nodes
}

// senderMechanisms name them in SPF. Front ends are left out: they send nothing, and one that was taken over must not pass for the domain.
func (s Site) senderMechanisms() string {
	var terms []string
	addrs := s.otherSources()
	if s.Senders == nil {
		terms = []string{"mx"}
	} else {
		addrs = unique(slices.Concat(addrsOf(s.Senders), addrs))
	}
	for _, n := range s.Senders {
		if len(ofType("A", n.Addrs)) == 0 {
			terms = append(terms, "a:"+n.Hostname)
		}
	}
	for _, a := range addrs {
		if a.Is4() {
			terms = append(terms, "ip4:"+a.String())
		} else {
			terms = append(terms, "ip6:"+a.String())
		}
	}
	return strings.Join(terms, " ")
}
