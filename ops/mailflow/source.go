package mailflow

import (
	"net"
	"net/netip"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/health"
)

// sourceFindings reports the addresses in delivery.source that this machine cannot send from.
func (f *Flow) sourceFindings() (out []health.Finding) {
	for _, source := range f.Node.Delivery.SourceAddrs() {
		conn, err := net.ListenUDP("udp", net.UDPAddrFromAddrPort(netip.AddrPortFrom(source, 0)))
		if err == nil {
			_ = conn.Close() // nothing was written
			continue
		}
		out = append(out, health.NewFinding(health.Warning, "delivery.source", f.Node.Name+" "+source.String(),
			i18n.New("mailflow.source-missing", "%s cannot send mail from %s, because the machine does not have this address", f.Node.Name, source.String()),
			i18n.New("mailflow.source-missing-remedy", "correct delivery.source in node.toml; behind NAT, give the private address there and the public one in dns.public_addresses")))
	}
	return out
}
