package impact

import (
	"strings"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/queue/filter"
)

// changesIn020 are the changes from 0.1.0 to 0.2.0.
func changesIn020() []change {
	return []change{{
		code: "legacy-rules", changelog: []string{"match whole words and diacritics as typed"},
		what: "New policy rules match whole words, respect diacritics and look into archives. These rules keep matching as in 0.1.0, " +
			"and so do rules that you add before the upgrade is finished.",
		action:  "Nothing is required. A rule gets the new meaning when you change its conditions after `upgrade finish`, or with `quorumail policy set ID --whole-words`.",
		affects: rulesWith(hasKeyword),
	}, {
		code:   "allow-rules",
		what:   "An allow rule also exempts mail from the new spam filter and DMARC check. Sender addresses and text can be forged.",
		action: "Remove allow rules that were meant only as exceptions to later rules, or narrow them with --client.",
		affects: func(r *reader) []string {
			return names(r.rules(), func(x admin.Rule) string { return when(x.Action == filter.Allow && !x.Disabled, "rule "+x.ID) })
		},
	}, {
		code: "new-listeners", changelog: []string{"Nodes listen on ports 443"},
		what:    "Nodes also listen for HTTPS, POP3 and ManageSieve. A node that starts first takes the port from another server on the machine.",
		action:  `Set the keys of unwanted listeners to "" in node.toml when you install the new version, and review the firewall.`,
		affects: newListeners,
	}, {
		code: "inbound-junk", changelog: []string{"Inbound mail that fails DMARC", "Inbound mail loses its `X-Spam*`"},
		what: "Inbound mail goes to Junk if it fails DMARC, scores 5 spam points, or has one of your domains in From without passing SPF or DKIM. " +
			"Its X-Spam* header fields are removed.",
		action:  "Add all servers that send as these domains to their SPF records. See the settings filtering.dmarc_action and spam.filter.",
		affects: domains,
	}, {
		code: "outbound-limits", changelog: []string{"An account is stopped"},
		what:    "An account is stopped when it sends more than 20 spam messages, or to more than 1,000 external addresses, in an hour.",
		action:  "List newsletter accounts in the setting outbound.bulk_senders.",
		affects: given(hasAccounts, atDefault(config.OutboundBulkSenders.Setting)),
	}, {
		code: "alias-srs", changelog: []string{"leaves with an SRS return address", "causes no bounce; rejected mail is quarantined"},
		what:    "Mail that these aliases and groups forward to external addresses gets an SRS return address. Junk for those addresses is quarantined.",
		action:  "List all nodes in the SPF record of each alias's domain, or turn off the setting delivery.srs.",
		affects: given(atDefault(config.DeliverySRS.Setting), externalAliases),
	}, {
		code: "deferred-no-bounce", changelog: []string{"causes no bounce; rejected mail is quarantined"},
		what:   "External mail that is blocked after it was accepted is quarantined, and such mail that is deferred until it expires is dropped. Neither causes a bounce.",
		action: "Check `quorumail queue list` for quarantined mail from time to time.",
		affects: func(r *reader) []string {
			return names(r.rules(), func(x admin.Rule) string {
				return when((x.Action == filter.Block || x.Action == filter.Defer) && x.Direction != "out" && !x.Disabled, "rule "+x.ID)
			})
		},
	}, {
		code: "undelete-window", changelog: []string{"`mailbox.undelete_window` defaults to 14 days"},
		what:    "Deleted mail is kept for 14 days instead of 7, so it uses disk space for longer.",
		action:  "To keep the old period, run `quorumail set mailbox.undelete_window 7d`.",
		affects: given(hasAccounts, atDefault(config.MailboxUndeleteWindow.Setting)),
	}, {
		code: "memory-and-index", changelog: []string{"A node caches up to a fifth"},
		what:    "A node caches up to a fifth of the machine's memory instead of 40 MiB, and keeps a search index on disk.",
		action:  "Set limits.cache in node.toml if the machine runs other services.",
		affects: always,
	}, {
		code: "scram-plus", changelog: []string{"SCRAM-SHA-256-PLUS is offered only"},
		what:    "SMTP no longer offers SCRAM-SHA-256-PLUS.",
		action:  "If a client requires it, run `quorumail set smtp.scram_plus yes`.",
		affects: given(hasAccounts, atDefault(config.SMTPSCRAMPlus.Setting)),
	}, {
		code: "standard-folders", changelog: []string{"Users keep their own folders named `Shared`", "IMAP searches treat diacritics"},
		what: "Accounts that lack Archive, Drafts, Junk, Sent or Trash get them. Users cannot create subfolders in their own folders named Shared or Other Users. " +
			"IMAP searches respect diacritics.",
		action:  "Tell users who have such a folder to rename it.",
		affects: hasAccounts,
	}, {
		code: "client-certificate", changelog: []string{"TLS certificates for clients from the cluster's own CA"},
		what:    "The TLS certificate from the cluster's own CA is renewed every two years. Mail clients that trust the certificate itself then ask again.",
		action:  "Install the cluster's CA in the clients, or use a certificate from a public CA.",
		affects: ownCertificate,
	}, {
		code: "slower-stop", changelog: []string{"A stopping node waits up to"},
		what:    "A stopping node waits up to 10 minutes for remote servers to confirm messages that it has sent.",
		action:  "Allow for that in your own service files and scripts, or lower the setting queue.shutdown_timeout.",
		affects: atDefault(config.QueueAnswerWait.Setting),
	}, {
		code: "manual-finish", changelog: []string{"The data format is raised by `quorumail upgrade finish`", "0.1.0 does not know the new `node.toml` keys"},
		what:    "The data format is no longer raised automatically. Most new features wait for it.",
		action:  "Run `quorumail upgrade finish` after the last node. Before a rollback, remove the new keys from node.toml.",
		affects: atDefault(config.ClusterFinishUpgradeAfter.Setting),
	}, {
		code: "scripts-0.2.0", changelog: []string{"`quorumail status` exits with status 1", "`backup DIR` refuses a directory", "Scheduled JMAP mail waits in the queue"},
		what: "`status` exits with status 1 while a node is down, and 75 without a quorum. `backup DIR` rejects a directory with other content and obeys backup.rate. " +
			"Scheduled mail waits in the queue \"in\".",
		action:  "Review your monitoring and backup scripts.",
		affects: always,
	}}
}

func hasKeyword(c admin.RuleCondition) bool {
	switch c.Field {
	case filter.FieldSubject, filter.FieldBody, filter.FieldAttachment:
		return true
	}
	return c.Field == filter.FieldHeader && strings.TrimSpace(c.Pattern) != "*"
}

// newListeners names the listeners that are on by default and that this node's configuration does
// not change.
func newListeners(r *reader) []string {
	if r.Node == nil {
		return wholeSite()
	}
	return names([]string{"https", "pop3", "pop3s", "managesieve"}, func(name string) string {
		return when(r.Node.Dispensable("listeners."+name), "listeners."+name+" ("+r.Node.Listeners.ByName()[name]+")")
	})
}

func ownCertificate(r *reader) []string {
	if r.Node != nil && !r.Node.TLS.Automatic() {
		return nil
	}
	return wholeSite()
}
