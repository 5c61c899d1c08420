package node

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"net/netip"
	"sync"
	"time"

	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/web"
	"github.com/quorumail/quorumail/protocol/web/access"
	"github.com/quorumail/quorumail/protocol/web/imageproxy"
	"github.com/quorumail/quorumail/protocol/web/public"
	"github.com/quorumail/quorumail/protocol/web/ui"
	"github.com/quorumail/quorumail/store"
)

// httpsServer makes the server of the mail page and of JMAP.
func (n *node) httpsServer(tc *tls.Config) (sessionServer, error) {
	return web.New(n.webConfig(tc)), nil
}

func (n *node) webConfig(tc *tls.Config) web.Config {
	lookup := n.directory.Lookup
	images := imageproxy.New(n.publicDialer(func() []netip.AddrPort { return config.WebImageServers.From(lookup) }))
	page := n.renewal.Before(n.dnsPlanner().Before(n.clientSetup().Before(ui.Handler())))
	return web.Config{TLS: n.answeringChallenges(tc), StrictTransport: n.strictTransport, Page: page, PageVersion: ui.Version(),
		JMAP: n.serveJMAP, Admin: n.serveRemoteAdmin, Access: n.access, Images: images, Serves: n.readiness.servesReaders, WatchMemos: n.watchMemos,
		MaxConnections: n.cfg.Limits.MaxConnections, PerAddress: func() int { return config.WebMaxConnectionsPerAddress.From(lookup) },
		Memory: n.memory, Metrics: n.figures.https, Logger: n.log}
}

func (n *node) serveJMAP(w http.ResponseWriter, r *http.Request, who access.Login, remote netip.Addr) {
	n.jmap.Serve(w, r, jmapd.User{Account: who.Account, Address: who.Address, Remote: remote, Session: who.Session,
		Credential: who.Credential()})
}

func (n *node) watchMemos(account store.AccountID) (changed <-chan struct{}, stop func()) {
	w := n.replica.Watch(account, store.Memos)
	return w.C, w.Close
}

// publicDialer connects to servers that users or strangers name.
func (n *node) publicDialer(exceptions func() []netip.AddrPort) public.Dialer {
	return public.Dialer{Lookup: n.lookupHost, Dial: new(net.Dialer).DialContext, Own: (&siteNetworks{n: n}).list, Exceptions: exceptions}
}

// siteNetworks are where a request from this node may be trusted more than a stranger's: the networks that its machine is in, and the nodes' addresses.
type siteNetworks struct {
	n *node

	mu    sync.Mutex
	found []netip.Prefix // guarded by mu
	at    time.Time      // guarded by mu
}

func (s *siteNetworks) list(ctx context.Context) ([]netip.Prefix, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if time.Since(s.at) < time.Minute {
		return s.found, nil
	}
	found, err := s.nodes(ctx)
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

// nodes includes what this node's own name leads to, which behind a router is no address of the machine.
func (s *siteNetworks) nodes(ctx context.Context) (found []netip.Prefix, err error) {
	servers, err := memberState{s.n.replica}.Servers()
	hosts := []string{s.n.cfg.Hostname}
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
