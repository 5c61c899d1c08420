package dnsplan

import (
	"net/netip"
	"slices"

	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/store/state"
)

// ServedNames are those under which others connect to the nodes, in ASCII. Mail or clients depend on the needed ones; the others are those of nodes behind front ends,
// and those of each domain for MTA-STS and for programs that set themselves up. It asks no other node.
func (p *Planner) ServedNames() (needed, others []string, err error) {
	v := p.Store.View()
	defer v.Close()
	s, err := p.machines(v)
	if err != nil {
		return nil, nil, err
	}
	for _, name := range slices.Concat(config.ClientNames(p.Lookup), hostnames(s.Nodes)) {
		if _, err := netip.ParseAddr(name); err != nil && !slices.Contains(needed, ascii(name)) {
			needed = append(needed, ascii(name))
		}
	}
	others = without(hostnames(s.Senders), needed)
	domains, err := v.Domains()
	if err != nil || s.Ports["https"] == 0 {
		return needed, others, err
	}
	labels := []string{policyHost, "autoconfig.", "autodiscover."}
	if config.MTASTSMode.From(p.Lookup) == "off" {
		labels = labels[1:]
	}
	for _, label := range labels {
		for _, d := range domains {
			if name := label + ascii(d.Name); !slices.Contains(needed, name) {
				others = append(others, name)
			}
		}
	}
	return needed, others, nil
}

// machines is a Site that has only its nodes and their ports.
func (p *Planner) machines(v *state.View) (s Site, err error) {
	if s.Ports, err = p.planPorts(v); err != nil {
		return s, err
	}
	s.Nodes, _, err = p.nodes(v)
	s.putBehind(p.Fronts())
	return s, err
}
