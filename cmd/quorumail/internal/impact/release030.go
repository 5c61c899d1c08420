package impact

import (
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/queue/filter"
	"github.com/quorumail/quorumail/store"
)

// changesIn030 are the changes from 0.2.0 to 0.3.0.
func changesIn030() []change {
	return slices.Concat(mailChangesIn030(), accessChangesIn030(), operationChangesIn030())
}

func mailChangesIn030() []change {
	return []change{{
		code: "wrapped-attachments", changelog: []string{"look inside `winmail.dat`"},
		what:   "Attachment blocking and policy rules also look inside winmail.dat and opaque-signed S/MIME, so they match more mail.",
		action: "Test such mail with `quorumail policy test`.",
		affects: anyOf(rulesWith(func(c admin.RuleCondition) bool {
			return c.Field == filter.FieldBody || c.Field == filter.FieldAttachment
		}),
			changed(config.ChecksAttachments.Setting), changed(config.ChecksMacros.Setting)),
	}, {
		code: "postmaster", changelog: []string{"The site's postmaster is the new setting", "Notifications to users come from `postmaster@`"},
		what: "The site's notifications go to the site administrators, no longer to the postmaster of the first domain. " +
			"Users get notifications from the postmaster of their own domain.",
		action:  "To keep the previous recipient, set site.postmaster after the upgrade.",
		affects: given(atDefault(config.SitePostmaster.Setting), severalDomains),
	}, {
		code: "prefer-ipv4", changelog: []string{"Outgoing mail prefers IPv4"},
		what:    "Outgoing mail prefers IPv4. If delivery.source names only one IP version, mail uses the other only for destinations that lack it.",
		action:  "Check the PTR and SPF records of the IPv4 addresses, or set delivery.ip_version to prefer-ipv6.",
		affects: given(atDefault(config.DeliveryIPVersion.Setting), sendsOverIPv6),
	}, {
		code: "forward-automatic-mail", changelog: []string{"Forwarding and `redirect` include automatic"},
		what:    "Forwarding and Sieve's redirect also forward automatic mail, mailing list mail and bounces.",
		action:  "Add a condition to scripts that must not forward such mail.",
		affects: forwarders,
	}, {
		code: "sieve-folder-paths", changelog: []string{"If a Sieve script names a folder that does not exist"},
		what:    "If a Sieve script files into a missing folder such as INBOX.Lists.Go, the folder Lists/Go is used.",
		action:  "If one of these scripts came from another server, check that it names the intended folders.",
		affects: activeScripts,
	}, {
		code: "storage-limits", changelog: []string{"Queued, scheduled and quarantined mail, keywords"},
		what:    "Queued, scheduled, quarantined and deleted mail, and uploads, have limits that follow from the quota.",
		action:  "If users queue very much mail, raise the settings account.min_allowance_bytes and account.max_allowance_bytes.",
		affects: hasAccounts,
	}, {
		code: "suspended-quota", changelog: []string{"Mail for a suspended account is deferred once"},
		what:    "Mail for a suspended account is deferred once it would not fit the quota.",
		action:  "Raise the quota of these accounts if they must keep collecting mail.",
		affects: accountsWith(func(a admin.Account) bool { return a.Suspended && (a.LimitBytes > 0 || a.LimitMessages > 0) }),
	}, {
		code: "spam-learning", changelog: []string{"Moving a message into or out of Junk now", "The spam filter [learns automatically]"},
		what: "Moving a message into or out of Junk blocks or allows its sender for that user. " +
			"The spam filter also learns from mail that users answer, keep and send.",
		action:  "Tell users about Settings, Senders in the webmail. To learn only from their reports, set spam.auto_learn to no.",
		affects: since(store.FormatFiltering, hasAccounts),
	}, {
		code: "jmap-clients", changelog: []string{"A JMAP upload returns 200"},
		what:    "A JMAP upload returns 200 instead of 201, unknown arguments are ignored, and winmail.dat appears as a multipart.",
		action:  "Test your own JMAP clients, if you have any.",
		affects: since(store.FormatJMAP, hasAccounts),
	}}
}

func accessChangesIn030() []change {
	return []change{{
		code: "account-removal", changelog: []string{"Removing an account takes it out of groups"},
		what:    "Removing an account takes it out of groups, aliases and catch-alls. An alias or group without targets then rejects mail.",
		action:  "If you remove an account and create it again, add it to these again.",
		affects: aliasesAndCatchAlls,
	}, {
		code:    "removed-targets",
		what:    "These still name an account that was removed earlier. A new account with that address would receive their mail.",
		action:  "Remove the stale targets.",
		affects: danglingAliases,
	}, {
		code: "acl-anyone", changelog: []string{"`anyone` in an ACL means the owner's domain"},
		what:   "In new shares by users, `anyone` means only the owner's domain. These existing shares stay open to the whole site.",
		action: "Remove and add them again to limit them to the domain.",
		affects: given(severalDomains, func(r *reader) []string {
			return names(r.shares(), func(s admin.Share) string { return when(s.Who == "anyone", s.Mailbox) })
		}),
	}, {
		code: "shares-pause", changelog: []string{"Shares that a user granted pause"},
		what:   "New shares pause while the user who granted them is suspended. These existing shares do not.",
		action: "When you suspend one of the owners, review `quorumail share list`.",
		affects: func(r *reader) []string {
			return names(r.shares(), func(s admin.Share) string { return when(s.SharedName == "", s.Mailbox) })
		},
	}, {
		code: "2fa-redirect", changelog: []string{"app passwords and tokens cannot add a `redirect`"},
		what:    "Users with 2FA cannot add a redirect or notify address with an app password or a token. Existing scripts keep running.",
		action:  "Tell these users to add such addresses in webmail.",
		affects: scriptUsersWith2FA,
	}, {
		code: "scram-iterations", changelog: []string{"`auth.scram_iterations` defaults to 65536"},
		what: "SCRAM uses 65536 iterations for new passwords. It is not advertised until every older password has been used once without SCRAM " +
			"after the upgrade is finished.",
		action:  "If a client requires SCRAM, as Postfix does by default, see the setting auth.offer_scram.",
		affects: given(hasAccounts, manyIterations),
	}, {
		code: "admin-tokens", changelog: []string{"A restore ends all browser sessions"},
		what:   "An admin token is deleted when the account that created it is removed, and by a restore.",
		action: "Create the tokens of scripts with an account that stays.",
		affects: func(r *reader) []string {
			return names(r.tokens(), func(t admin.Token) string { return "token " + t.Name })
		},
	}, {
		code: "domain-admin-holds", changelog: []string{"A hold records who placed it"},
		what:   "Domain administrators cannot release outgoing mail that filtering or a site administrator holds, nor outgoing mail held before the upgrade.",
		action: "Tell these administrators to ask a site administrator.",
		affects: func(r *reader) []string {
			return names(r.roles(), func(x admin.Role) string { return when(!x.Site, x.Address) })
		},
	}, {
		code: "active-directory", changelog: []string{"The first Active Directory sync adds contacts"},
		what:   "The next sync adds contacts and primary-group members to groups, makes aliases of entries with a targetAddress, and suspends system mailboxes.",
		action: "Run `quorumail directory sync --dry-run` on the first upgraded node.",
		affects: func(r *reader) []string {
			return names(r.directories(), func(d admin.Directory) string {
				return when(d.Settings["preset"] == "ad" || d.Settings["preset"] == "samba", "directory "+d.Name)
			})
		},
	}, {
		code: "imported-passwords", changelog: []string{"turned placeholders and some hashes into working passwords", "Users who were blocked on the old server"},
		what:    "If you used `account import`: placeholders such as **** became working passwords, and blocked users could become active.",
		action:  "Run `quorumail account import FILE --dry-run` on each imported file, and `quorumail account secure` for the accounts that it warns of.",
		affects: since(store.FormatExternalAccounts, hasAccounts),
	}}
}

func operationChangesIn030() []change {
	return []change{{
		code: "scripts-0.3.0", changelog: []string{"Help, errors, log messages and the labels", "`quorumail --version` prints", "print the standard names of settings"},
		what:    "Command output, errors and log messages are reworded, and some settings are shown under new names. JSON fields and metrics are unchanged.",
		action:  "Review scripts and log alerts that match on text.",
		affects: always,
	}, {
		code: "backup-target", changelog: []string{"A backup target that is temporary or on the data disk"},
		what: "A backup target that is temporary or on the data disk is a warning, so `doctor` exits with status 1. " +
			"`backup target` rejects a directory that is private to the service.",
		action:  "Move the backups to another disk or to S3 with `quorumail backup target`.",
		affects: riskyBackupTarget,
	}, {
		code: "backup-rate", changelog: []string{"`backup.rate` defaults to 0"},
		what:    "Backups are no longer limited to 16 MiB/s. They slow down when clients would wait, but may fill your internet link.",
		action:  "To keep the limit, run `quorumail set backup.rate 16MiB`.",
		affects: atDefault(config.BackupRate.Setting),
	}, {
		code: "busy-stop", changelog: []string{"A stop can take up to 90 seconds longer"},
		what:    "A stop lets the commands of busy clients finish, which can take up to 90 seconds.",
		action:  "Raise the stop timeout of your service manager or container to 150 seconds.",
		affects: withoutPackagedUnit,
	}, {
		code: "replaces-mta", changelog: []string{"The package replaces Postfix"},
		what:    "The package removes any other mail transport agent. Every local user can then send mail through Quorumail with `sendmail`.",
		action:  "Empty the other server's queue first. To keep that server, install the tarball instead of the package.",
		affects: otherMTA("/usr/sbin/sendmail"),
	}, {
		code: "import-commands", changelog: []string{"exit with status 1 if anything was skipped", "`import imap` leaves out Exchange's"},
		what:    "`import` and `account import` exit with status 1 if anything was skipped. `import imap` leaves out Exchange's non-mail folders and also logs in by POP3.",
		action:  "If a migration is in progress, review its scripts.",
		affects: since(store.FormatIMAPExtensions, hasAccounts),
	}}
}

// sendsOverIPv6 names the global IPv6 addresses from which this machine may send mail.
func sendsOverIPv6(r *reader) []string {
	if r.Node == nil {
		return wholeSite()
	}
	if r.Node.Delivery.Source != "" {
		return []string{"delivery.source (" + r.Node.Delivery.Source + ")"}
	}
	return names(r.Addresses, func(a netip.Addr) string { return when(a.Is6() && a.IsGlobalUnicast() && !a.IsPrivate(), a.String()) })
}

// withoutPackagedUnit names this machine unless it has the package's unit, whose timeout is long enough.
func withoutPackagedUnit(*reader) []string {
	if _, err := os.Stat("/usr/lib/systemd/system/quorumail.service"); err == nil {
		return nil
	}
	return []string{"nodes that do not run under the packaged systemd unit"}
}

// otherMTA names this machine's sendmail command if it belongs to another mail server.
func otherMTA(sendmail string) predicate {
	return func(r *reader) []string {
		if r.Node == nil {
			return []string{"nodes that have another mail server installed"}
		}
		program, err := filepath.EvalSymlinks(sendmail)
		if err != nil || filepath.Base(program) == "quorumail" {
			return nil
		}
		return []string{program}
	}
}

// riskyBackupTarget names a target directory that is temporary or may be on the data disk.
func riskyBackupTarget(r *reader) []string {
	dir := ask[admin.Backups](r, store.FormatRecords, "backup.list", admin.Empty{}).Location
	if !filepath.IsAbs(dir) {
		return nil
	}
	temporary := slices.ContainsFunc([]string{"/tmp/", "/var/tmp/", "/run/", "/dev/shm/", "/home/"}, func(parent string) bool { return strings.HasPrefix(dir+"/", parent) })
	if !temporary && r.Node != nil && onDifferentDevices(dir, r.Node.DataDir) {
		return nil
	}
	return []string{dir}
}

func onDifferentDevices(a, b string) bool {
	var x, y syscall.Stat_t
	return syscall.Stat(a, &x) == nil && syscall.Stat(b, &y) == nil && x.Dev != y.Dev
}

func forwarders(r *reader) []string {
	return append(names(r.forwarding(), func(f admin.Forwarding) string { return f.Account }),
		names(r.scripts(admin.SieveSite), func(s admin.SieveScript) string { return when(s.Forwards, "site script "+s.Name) })...)
}

// activeScripts does not read the scripts, which are private.
func activeScripts(r *reader) (out []string) {
	for _, owner := range append([]string{admin.SieveSite}, accountsWith(func(admin.Account) bool { return true })(r)...) {
		out = append(out, names(r.scripts(owner), func(s admin.SieveScript) string { return when(s.Active, "script "+s.Name+" of "+owner) })...)
	}
	return out
}

func scriptUsersWith2FA(r *reader) []string {
	return accountsWith(func(a admin.Account) bool {
		if len(r.scripts(a.Address)) == 0 {
			return false
		}
		f := ask[admin.Access](r, store.FormatJMAP, "account.access", admin.AccountRequest{Address: a.Address}).SecondFactors
		return f.App || len(f.Passkeys) > 0
	})(r)
}

// manyIterations names the setting unless it is known to suit all SCRAM clients.
func manyIterations(r *reader) []string {
	s := config.AuthSCRAMIterations
	value, set := r.setting(s.Setting)
	if n, err := strconv.Atoi(value); set && err == nil && n <= 65536 {
		return nil
	}
	return []string{"setting " + s.StandardName}
}
