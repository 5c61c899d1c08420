package roster

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/internal/i18n"
)

// Addresses returns the addresses of all store nodes. A member that moved may be known only by its new
// address.
func (r *Roster) Addresses() (all []string) {
	for _, s := range r.StoreNodes() {
		all = append(all, r.cluster.NamedAddresses(s.ID)...)
	}
	return all
}

// LeftBehind returns warnings if other nodes have formed a new cluster without this one. The
// argument lists the addresses at which a node of another cluster answered.
func (r *Roster) LeftBehind(foreign []string) (out []string) {
	for _, address := range replaced(foreign, r.cluster.Contacts(), r.cluster.Addresses) {
		out = append(out, i18n.Stored("node.left-behind", "%s was a node of this cluster and now belongs to a different cluster: if that cluster was recovered or restored without this node, stop this node, empty %s, and join again with a new token",
			address, r.Node.DataDir))
	}
	return out
}

// replaced returns those foreign addresses that belong to an unreachable member. An address that a
// member has left may be used by anyone.
func replaced(foreign []string, contacts map[cluster.ServerID]cluster.Contact, addresses func(cluster.ServerID) []string) []string {
	return slices.DeleteFunc(foreign, func(address string) bool {
		for id, with := range contacts {
			if with.Trouble != "" && slices.Contains(addresses(id), address) {
				return false
			}
		}
		return true
	})
}

type networkCache struct {
	mu    sync.Mutex
	found []netip.Prefix // guarded by mu
	at    time.Time      // guarded by mu
}

// Networks returns the networks that may trust a request from this node more than one from outside:
// the networks of this machine, and the addresses of the nodes.
func (r *Roster) Networks(ctx context.Context) ([]netip.Prefix, error) {
	s := &r.networks
	s.mu.Lock()
	defer s.mu.Unlock()
	if time.Since(s.at) < time.Minute {
		return s.found, nil
	}
	found, err := r.nodeNetworks(ctx)
	if err != nil {
		return nil, err
	}
	links, err := net.InterfaceAddrs()
	if err != nil {
		return nil, err
	}
	for _, link := range links {
		if p, err := netip.ParsePrefix(link.String()); err == nil {
			found = append(found, p)
		}
	}
	s.found, s.at = found, time.Now()
	return found, nil
}

// nodeNetworks includes the addresses of this node's hostname, which behind NAT are not local.
func (r *Roster) nodeNetworks(ctx context.Context) (found []netip.Prefix, err error) {
	servers, err := Store{r.Replica}.Servers()
	hosts := []string{r.Node.Hostname}
	for _, server := range servers {
		if host, _, err := net.SplitHostPort(server.Address); err == nil {
			hosts = append(hosts, host)
		}
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 3*time.Second)
	defer cancel()
	for _, host := range hosts {
		addresses, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", host) // the name of a node need not be in the DNS
		for _, a := range addresses {
			found = append(found, netip.PrefixFrom(a.Unmap(), a.Unmap().BitLen()))
		}
	}
	return found, err
}
