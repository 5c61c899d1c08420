package dnsplan

import (
	"context"
	"encoding/json"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/config"
	storerecord "github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
)

// nodeRecords holds a [Node] as JSON under the ID of each current or former member.
var nodeRecords = storerecord.DeclareStrings("dns-node", storerecord.OfSite, storerecord.Transient)

// announcedNode returns what a member has published about itself; ok is false if it has published
// nothing readable.
func announcedNode(v *state.View, id string) (n Node, ok bool, err error) {
	row, err := nodeRecords.Get(v, storerecord.Site, id)
	ok = json.Unmarshal([]byte(row.Value), &n) == nil
	return n, ok, err
}

// Announce tells the cluster under which name and addresses this node is known, and again when they change, until ctx ends.
func (p *Planner) Announce(ctx context.Context) error {
	for {
		pause := time.Minute
		if err := p.announce(ctx); err != nil {
			p.Logger.Debug("failed to publish this node's hostname to the cluster", "pkg", "dnsplan", "err", err)
			pause = 5 * time.Second
		}
		if !task.Sleep(ctx, pause) {
			return nil
		}
	}
}

func (p *Planner) announce(ctx context.Context) error {
	value, err := json.Marshal(p.self())
	if err != nil {
		return err
	}
	v := p.Store.View()
	if serves, err := p.isStoreNode(v); err != nil || !serves {
		v.Close()
		return err
	}
	known, err := nodeRecords.Get(v, storerecord.Site, p.Self)
	changes := p.keepHostnames(v)
	v.Close()
	if err != nil || known.Value != string(value) {
		changes = append(changes, nodeRecords.Put(storerecord.Site, p.Self, string(value)))
	}
	return storerecord.CommitWithin(ctx, time.Minute, p.Store, changes...)
}

func (p *Planner) self() Node {
	links, _ := net.InterfaceAddrs() // without them the address is not known, which the plan says
	addrs := publicAddrs(p.Node, links)
	return Node{Hostname: ascii(p.Node.Hostname), Addrs: addrs, Sources: SourceAddrs(p.Node, IPVersions(p.Node, p.Lookup), addrs),
		Loopback: loopback(p.Node), NameServer: p.Node.Listeners.DNS != "",
		Ports: p.Node.Listeners.ClientPorts(func(string) (string, bool) { return "", false })}
}

// publicAddrs guesses only where there is no choice: a wrong guess would call right records wrong.
func publicAddrs(cfg *config.Config, links []net.Addr) (out []netip.Addr) {
	if out = unmapped(cfg.DNS.PublicAddrs()); len(out) > 0 {
		return out
	}
	own := linkAddrs(links)
	if at, err := netip.ParseAddrPort(cfg.Listeners.SMTP); err == nil && !at.Addr().IsUnspecified() {
		own = []netip.Addr{at.Addr().Unmap()}
	}
	own = slices.DeleteFunc(own, func(a netip.Addr) bool { return !isPublic(a) })
	for _, kind := range []string{"A", "AAAA"} {
		if family := ofType(kind, own); len(family) == 1 {
			out = append(out, family...)
		}
	}
	return out
}

// nodes are in the order of their hostnames; members that share one are one node.
func (p *Planner) nodes(v *state.View) (nodes []Node, unknown []string, err error) {
	servers, err := storeNodes(v)
	if err != nil {
		return nil, nil, err
	}
	if serves, err := p.isStoreNode(v); err != nil {
		return nil, nil, err
	} else if serves {
		nodes = []Node{p.self()}
	}
	for _, server := range servers {
		if server.Removed || server.Id == p.Self {
			continue
		}
		n, ok, err := announcedNode(v, server.Id)
		if err != nil {
			return nil, nil, err
		}
		if !ok {
			unknown = append(unknown, server.Name)
		} else {
			nodes = withNode(nodes, n)
		}
	}
	slices.SortFunc(nodes, func(a, b Node) int { return strings.Compare(a.Hostname, b.Hostname) })
	return nodes, unknown, nil
}

func withNode(nodes []Node, n Node) []Node {
	if i := slices.IndexFunc(nodes, func(o Node) bool { return o.Hostname == n.Hostname }); i >= 0 {
		if nodes[i].Sources != nil || n.Sources != nil {
			nodes[i].Sources = append([]netip.Addr{}, unique(slices.Concat(nodes[i].sourcesOrAddrs(), n.sourcesOrAddrs()))...)
		}
		nodes[i].Addrs = unique(slices.Concat(nodes[i].Addrs, n.Addrs))
		return nodes
	}
	return append(nodes, n)
}
