package site

import (
	"cmp"
	"sync/atomic"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/ops/certificate"
	"github.com/quorumail/quorumail/ops/certificate/renewal"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/dnsplan"
	"github.com/quorumail/quorumail/ops/frontend/gateway"
	"github.com/quorumail/quorumail/ops/membership"
	"github.com/quorumail/quorumail/ops/nameserver"
	"github.com/quorumail/quorumail/ops/node/internal/ready"
	"github.com/quorumail/quorumail/ops/node/internal/roster"
	"github.com/quorumail/quorumail/protocol/autoconfig"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store/replica"
)

// Site is the outside view of the cluster. The components in its fields also call back into it, so
// the node allocates it first and sets each field when it has created the component.
type Site struct {
	Node        *config.Config
	ID          cluster.ServerID // of this node
	Replica     *replica.Replica
	Ready       *ready.State
	Roster      *roster.Roster
	Lookup      config.Lookup
	Renewal     *renewal.Service
	Shared      certificate.ACME // the uploaded or ACME certificate, which front ends present too
	Gateway     *gateway.Gateway
	Certificate *certificate.Keeper
	Planner     *dnsplan.Planner
	Cluster     *cluster.Node
	Talker      *membership.Talker
	Zones       *nameserver.Service

	started atomic.Bool // the node has finished starting at least once
}

// Describe returns the host name and ports that mail clients should use.
func (s *Site) Describe() autoconfig.Description {
	host, ports := s.Node.Hostname, s.Node.Listeners.ClientPorts(s.Lookup)
	if f, ok := s.Planner.ClientFront(); ok {
		host, ports = f.Hostname, f.Ports
	}
	host = cmp.Or(config.ClientName(s.Lookup), host)
	if ascii, err := smtp.ASCIIDomain(host); err == nil {
		host = ascii
	}
	return autoconfig.Describe(host, ports)
}

// ClientNames returns the names for a certificate of the node or front end with that hostname.
func (s *Site) ClientNames(hostname string) []string {
	return certificate.Names(hostname, config.ClientNames(s.Lookup))
}
