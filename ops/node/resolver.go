package node

import (
	"context"
	"net/netip"

	miekg "github.com/miekg/dns"

	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/nameserver/office"
	"github.com/quorumail/quorumail/queue/route/dns"
)

// lookupHost resolves a name that a user or a sender chose. It asks dns.servers, as mail delivery does.
func (n *node) lookupHost(ctx context.Context, _, host string) ([]netip.Addr, error) {
	answer, err := n.mailflow.resolver.LookupAddrs(ctx, host, dns.Any)
	return answer.Records, err
}

// openResolver makes the one resolver that mail and the office ask.
func (n *node) openResolver() (err error) {
	n.mailflow.resolver, err = dns.New(dns.Config{Servers: config.List(n.cfg.DNS.Servers), Validating: config.List(n.cfg.DNS.Validating), Zones: officeZones{n},
		Logger: n.log, Metrics: n.figures.dns})
	if err != nil {
		return err
	}
	n.office = office.New(office.Config{Client: n.mailflow.resolver, Lookup: n.directory.Lookup, Logger: n.log})
	n.replica.OnSettings(n.office.Follow)
	n.office.Follow() // a change may have come in between
	return nil
}

// officeZones are the site's zones while the office is served. Otherwise mail goes by what the world sees: a zone that is still being filled in, and is
// not delegated yet, must not deny names that exist.
type officeZones struct{ n *node }

func (z officeZones) Holds(name string) bool { return z.n.office.On() && z.n.names.zones.Holds(name) }

func (z officeZones) Answer(query *miekg.Msg) *miekg.Msg { return z.n.names.zones.Answer(query) }
