package adminapi

import "github.com/quorumail/quorumail/ops/admin"

// describeMethods enters the methods of this package into the catalogue.
func describeMethods(s *admin.Server) {
	s.Describe([]admin.Method{
		{Name: "queue.list", Summary: "List a page of queued or quarantined mail", Effect: admin.Reads, Who: admin.DomainAdmins, Helpdesk: true},
		{Name: "queue.count", Summary: "Count the queue entries that match a filter", Effect: admin.Reads, Who: admin.DomainAdmins, Helpdesk: true},
		{Name: "queue.summary", Summary: "Summarize the queue by domain and reason", Effect: admin.Reads, Who: admin.DomainAdmins, Helpdesk: true},
		{Name: "queue.show", Summary: "Show a queued message", Effect: admin.Reads, Who: admin.DomainAdmins, Helpdesk: true},
		{Name: "queue.act", Summary: "Retry, hold, release, bounce or delete queued mail", Effect: admin.Changes, Who: admin.DomainAdmins,
			Logged: "action filter reason"},
		{Name: "trace", Summary: "Trace a message", Effect: admin.Reads, Who: admin.DomainAdmins, Helpdesk: true},
		{Name: "trace.search", Summary: "List accepted mail and mail rejected during SMTP", Effect: admin.Reads, Who: admin.DomainAdmins, Helpdesk: true},
		{Name: "quarantine.preview", Summary: "Read a quarantined message", Effect: admin.Discloses, Who: admin.DomainAdmins, Logged: "id"},
		{Name: "reports", Summary: "Summarize received DMARC and TLS reports", Effect: admin.Reads, Who: admin.DomainAdmins},
		{Name: "reports.send", Summary: "Send pending DMARC and TLS reports now", Effect: admin.Changes, Who: admin.SiteAdmins},

		{Name: "dkim.show", Summary: "Show DKIM keys and their DNS records", Effect: admin.Reads, Who: admin.DomainAdmins},
		{Name: "dkim.create", Summary: "Generate a domain's first DKIM keys", Effect: admin.Changes, Who: admin.DomainAdmins, Subject: "domain", Logged: "wait"},
		{Name: "dkim.rotate", Summary: "Rotate a domain's DKIM keys", Effect: admin.Changes, Who: admin.DomainAdmins, Subject: "domain", Logged: "wait"},
		{Name: "dkim.activate", Summary: "Activate pending DKIM keys", Effect: admin.Changes, Who: admin.DomainAdmins, Subject: "domain"},
		{Name: "dkim.remove", Summary: "Remove a domain's DKIM keys", Effect: admin.Changes, Who: admin.DomainAdmins, Subject: "domain", Logged: "keys"},
		{Name: "dkim.log", Summary: "List DKIM key changes", Effect: admin.Reads, Who: admin.SiteAdmins},

		{Name: "sieve.test", Summary: "Test a message against an account's Sieve filters", Effect: admin.Reads, Who: admin.SiteAdmins, Subject: "account"},
		{Name: "sieve.list", Summary: "List an account's Sieve scripts", Effect: admin.Reads, Who: admin.DomainAdmins, Subject: "account"},
		{Name: "sieve.get", Summary: "Read a Sieve script", Effect: admin.Discloses, Who: admin.DomainAdmins, Subject: "account", Logged: "name"},
		{Name: "sieve.put", Summary: "Store a Sieve script", Effect: admin.Changes, Who: admin.DomainAdmins, Subject: "account", Logged: "name activate"},
		{Name: "sieve.activate", Summary: "Activate a Sieve script", Effect: admin.Changes, Who: admin.DomainAdmins, Subject: "account", Logged: "name"},
		{Name: "sieve.remove", Summary: "Remove a Sieve script", Effect: admin.Changes, Who: admin.DomainAdmins, Subject: "account", Logged: "name"},
		{Name: "vacation.list", Summary: "List auto-replies", Effect: admin.Reads, Who: admin.DomainAdmins},
		{Name: "vacation.set", Summary: "Change an account's auto-reply", Effect: admin.Changes, Who: admin.DomainAdmins, Subject: "account", Logged: "enabled from until"},
		{Name: "forward.list", Summary: "List the accounts that forward mail", Effect: admin.Reads, Who: admin.DomainAdmins},
		{Name: "forward.set", Summary: "Change where an account's mail is forwarded", Effect: admin.Changes, Who: admin.DomainAdmins, Subject: "account",
			Logged: "addresses keep_copy"},

		{Name: "spam.status", Summary: "Show the spam filter's training status", Effect: admin.Reads, Who: admin.SiteAdmins},
		{Name: "spam.score", Summary: "Compute the spam score of a message", Effect: admin.Reads, Who: admin.SiteAdmins},
		{Name: "spam.learn", Summary: "Train the spam filter on a folder", Effect: admin.Changes, Who: admin.SiteAdmins, Subject: "account", Logged: "mailbox spam"},
		{Name: "spam.learn-accounts", Summary: "Train the spam filter on the Inbox and Junk folders of accounts", Effect: admin.Changes, Who: admin.SiteAdmins, Logged: "accounts all"},
		{Name: "spam.forget", Summary: "Reset the spam filter's training data", Effect: admin.Changes, Who: admin.SiteAdmins, Subject: "account", Logged: "all"},
		{Name: "spam.rspamd-password", Summary: "Set the password of the Rspamd controller", Effect: admin.Changes, Who: admin.SiteAdmins},
	}...)
}
