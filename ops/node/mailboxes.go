package node

import (
	"cmp"
	"context"
	"crypto/tls"
	"net/netip"
	"slices"

	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/directory"
	"github.com/quorumail/quorumail/ops/node/internal/adapt"
	"github.com/quorumail/quorumail/ops/node/internal/serving"
	"github.com/quorumail/quorumail/ops/node/internal/urlkeys"
	"github.com/quorumail/quorumail/protocol/imap/imapd"
	"github.com/quorumail/quorumail/protocol/ldap/ldapd"
	"github.com/quorumail/quorumail/protocol/pop3/pop3d"
	"github.com/quorumail/quorumail/protocol/sieve/managesieved"
	"github.com/quorumail/quorumail/store"
)

func (n *node) imapServer(tc *tls.Config) (serving.Server, error) {
	return imapd.New(imapd.Config{Hostname: n.cfg.Hostname, TLS: tc, AllowPlainAuth: n.cfg.InsecureLoopbackAuth, WithholdSCRAM: n.withholdSCRAM,
		Limits: imapd.Limits{Sessions: n.cfg.Limits.MaxConnections}, Counts: n.imapCounts, OfferChannelBinding: func() bool { return config.IMAPSCRAMPlus.From(n.directory.Lookup) },
		Store: adapt.IMAP(n.replica), Texts: adapt.IMAPIndex(n.texts), Credentials: n.accessPaths.CredentialState, RequireDatedBookmarks: n.hasFormatGuards, AnnounceShare: n.mailflow.AnnounceShare, Memory: n.memory,
		Self: store.ServerID(n.id.ID), URLKeys: n.urlKeys(), SortKeys: n.sortKeys,
		Auth: n.directory.IMAPAuth(), OnCrowded: n.directory.Crowded("imap"), Metrics: n.meters.IMAP, Logger: n.log})
}

func (n *node) withholdSCRAM() bool { return n.directory.WithholdSCRAM(n.sources.WithholdSCRAM) }

func (n *node) urlKeys() urlkeys.Keeper {
	return urlkeys.Keeper{Store: n.replica, Secret: n.keys.URLAuthKey}
}

// imapCounts returns the IMAP limits from the settings.
func (n *node) imapCounts() imapd.Counts {
	lookup := n.directory.Lookup
	return imapd.Counts{SessionsPerAddress: config.IMAPMaxConnectionsPerAddress.From(lookup), SessionsPerUser: config.IMAPMaxConnectionsPerUser.From(lookup),
		CommandsBeforeLogin: config.IMAPMaxCommandsBeforeLogin.From(lookup), FailedLogins: config.IMAPMaxFailedLogins.From(lookup),
		MessageBytes: config.SMTPMaxMessageBytes.From(lookup), LineBytes: int(config.IMAPMaxLineBytes.From(lookup)), LiteralBytes: config.IMAPMaxLiteralBytes.From(lookup),
		Depth: config.IMAPMaxNesting.From(lookup), SearchDepth: config.IMAPMaxSearchDepth.From(lookup), SetRanges: config.IMAPMaxSetRanges.From(lookup),
		Idle: config.IMAPIdleTime.From(lookup), Write: config.IMAPWriteTime.From(lookup)}
}

// hasFormatGuards reports whether the cluster has finished the upgrade to format 9.
func (n *node) hasFormatGuards() bool {
	v := n.replica.View()
	defer v.Close()
	c, err := v.Cluster()
	return err == nil && c.GetVersion() >= store.FormatGuards
}

func (n *node) pop3Server(tc *tls.Config) (serving.Server, error) {
	return pop3d.New(pop3d.Config{Hostname: n.cfg.Hostname, TLS: tc, AllowPlainAuth: n.cfg.InsecureLoopbackAuth, WithholdSCRAM: n.withholdSCRAM,
		Limits: pop3d.Limits{Sessions: n.cfg.Limits.MaxConnections}, Counts: n.pop3Counts, Store: adapt.POP3(n.replica),
		Auth: n.directory.POP3Auth(), Dead: n.roster.Dead, OnCrowded: n.directory.Crowded("pop3"), Metrics: n.meters.POP3, Logger: n.log})
}

func (n *node) pop3Counts() pop3d.Counts {
	lookup := n.directory.Lookup
	return pop3d.Counts{SessionsPerAddress: config.POP3MaxConnectionsPerAddress.From(lookup), SessionsPerUser: config.POP3MaxConnectionsPerUser.From(lookup)}
}

// ManageSieve and LDAP are used by the same mail clients as IMAP, so they share its limits.
func (n *node) imapPerAddress() int {
	return config.IMAPMaxConnectionsPerAddress.From(n.directory.Lookup)
}

func (n *node) imapPerUser() int {
	return cmp.Or(config.IMAPMaxConnectionsPerUser.From(n.directory.Lookup), n.imapPerAddress())
}

func (n *node) manageSieveServer(tc *tls.Config) (serving.Server, error) {
	return managesieved.New(managesieved.Config{Scripts: n.scripts, Auth: n.directory.ManageSieveAuth(), TLS: tc, AllowPlainAuth: n.cfg.InsecureLoopbackAuth, WithholdSCRAM: n.withholdSCRAM,
		MaxSessions: n.cfg.Limits.MaxConnections, PerAddress: n.imapPerAddress, PerUser: n.imapPerUser, OnCrowded: n.directory.Crowded("managesieve"),
		Memory: n.memory, Metrics: n.meters.Sieve, Logger: n.log})
}

// ldapServers returns a constructor for LDAP servers that share one catalog.
func (n *node) ldapServers() func(*tls.Config) (serving.Server, error) {
	var catalog *ldapd.Catalog
	return func(tc *tls.Config) (serving.Server, error) {
		if catalog == nil {
			catalog = ldapd.NewCatalog(n.replica)
		}
		return ldapd.New(ldapd.Config{Catalog: catalog, Authenticate: n.authenticateBind, SeesSite: n.seesSite, TLS: tc, AllowPlainAuth: n.cfg.InsecureLoopbackAuth,
			MaxSessions: n.cfg.Limits.MaxConnections, PerAddress: n.imapPerAddress, PerUser: n.imapPerUser, OnCrowded: n.directory.Crowded("ldap"),
			Metrics: n.meters.LDAP, Logger: n.log}), nil
	}
}

func (n *node) authenticateBind(ctx context.Context, remote netip.Addr, user, password string) (ldapd.Identity, error) {
	id, err := n.directory.Authenticate(ctx, directory.Origin{Remote: remote, Protocol: "ldap"}, user, password)
	return ldapd.Identity{Account: id.Account, Address: id.Address}, err
}

func (n *node) seesSite(address string) bool {
	return config.AddressBookAllDomains.From(n.directory.Lookup) || slices.Contains(config.AddressBookSiteReaders.From(n.directory.Lookup), address)
}
