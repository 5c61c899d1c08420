package node

import (
	"crypto/tls"

	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/protocol/imap/imapd"
	"github.com/quorumail/quorumail/store"
)

// imapServer makes the server of a listener for IMAP.
func (n *node) imapServer(tc *tls.Config) (sessionServer, error) {
	return imapd.New(imapd.Config{Hostname: n.cfg.Hostname, TLS: tc, AllowPlainAuth: n.cfg.InsecureLoopbackAuth, WithholdSCRAM: n.sources.WithholdSCRAM,
		Limits: imapd.Limits{Sessions: n.cfg.Limits.MaxConnections}, Counts: n.imapCounts, OfferChannelBinding: func() bool { return config.IMAPSCRAMPlus.From(n.directory.Lookup) },
		Store: imapStore{n.replica}, Texts: n.imapTexts(), Credentials: n.credentials, RequireDatedBookmarks: n.hasFormatGuards, AnnounceShare: n.announceShare, Memory: n.memory,
		Auth: n.directory.IMAPAuth(), OnCrowded: n.directory.Crowded("imap"), Metrics: n.figures.imap, Logger: n.log})
}

// imapCounts are the limits of IMAP's clients as the settings say.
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
