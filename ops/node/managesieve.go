package node

import (
	"cmp"
	"crypto/tls"

	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/protocol/sieve/managesieved"
)

// manageSieveServer makes the server of the listener for ManageSieve. Its clients are those of IMAP, so it follows the same settings.
func (n *node) manageSieveServer(tc *tls.Config) (sessionServer, error) {
	perAddress := func() int { return config.IMAPMaxConnectionsPerAddress.From(n.directory.Lookup) }
	perUser := func() int { return cmp.Or(config.IMAPMaxConnectionsPerUser.From(n.directory.Lookup), perAddress()) }
	return managesieved.New(managesieved.Config{Scripts: n.scripts, Auth: n.directory.ManageSieveAuth(), TLS: tc, AllowPlainAuth: n.cfg.InsecureLoopbackAuth, WithholdSCRAM: n.sources.WithholdSCRAM,
		MaxSessions: n.cfg.Limits.MaxConnections, PerAddress: perAddress, PerUser: perUser, OnCrowded: n.directory.Crowded("managesieve"),
		Memory: n.memory, Metrics: n.figures.sieve, Logger: n.log})
}
