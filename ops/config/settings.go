package config

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/queue/dsn"
	"github.com/quorumail/quorumail/store"
)

// perListener is said of each setting that has a number for each listener.
const perListener = " One listener's own number stands behind it: \"1000, submission=500, lmtp=5000\"."

// The settings of the whole cluster. Each is a handle with the setting's type: SMTPMaxRecipients.From(lookup).
var (
	SMTPMaxRecipients = listenerSetting("smtp.max_recipients", 1000, 100, 10_000,
		"Most recipients of one message; the client is told to send the rest in another. RFC 5321 asks for 100 at least."+perListener)
	SMTPMaxConnections = listenerSetting("smtp.max_connections", 0, 0, 1_000_000,
		"Connections of a listener at each node at once, if that is less than limits.max_connections in the node's own configuration. 0 leaves it to that."+perListener)
	SMTPMaxConnectionsPerAddress = listenerSetting("smtp.max_connections_per_address", 50, 1, 1_000_000,
		"Connections of a listener at each node at once from one address (IPv6: one /64) that have not logged in; the node itself may open as many as it likes."+perListener)
	SMTPMaxConnectionsPerUser = listenerSetting("smtp.max_connections_per_user", 0, 0, 1_000_000,
		"Connections of a listener at each node at once of one account from one address, once it has logged in. 0: as many as smtp.max_connections_per_address."+perListener)
	SMTPMaxCommands = listenerSetting("smtp.max_commands", 1000, 20, 1_000_000,
		"Commands of a connection since its last message, RCPT not counted, before it is closed."+perListener)
	SMTPMaxErrors = listenerSetting("smtp.max_errors", 25, 1, 10_000,
		"Refusals (4xx and 5xx) of a connection since its last message before it is closed."+perListener)
	SMTPMaxUnrecognised = listenerSetting("smtp.max_unrecognised", 4, 1, 1000,
		"What is no command of SMTP at all, of a connection, before it is closed: who sends that is no mail program."+perListener)
	SMTPMaxFailedLogins = listenerSetting("smtp.max_failed_logins", 3, 1, 1000,
		"Failed logins of a connection before it is closed."+perListener)
	SMTPMaxMessageBytes = sizeSetting("smtp.max_message_bytes", 50<<20, 64<<10, 512<<20,
		"Largest message that is taken. RFC 5321 asks for 64 KiB at least.")
	SMTPTrustedNetworks = networksSetting("smtp.trusted_networks",
		"Clients of port 25 that may send to any domain without a login, and whose line ends are repaired: printers and the like. Networks and addresses, with commas between them.")
	SMTPVerifyForUsers = boolSetting("smtp.vrfy_for_users", false,
		"Whether VRFY tells users who logged in if an address is good. Strangers never learn it.")
	SMTPSCRAMPlus = boolSetting("smtp.scram_plus", false,
		"Whether the login SCRAM-SHA-256-PLUS is offered, which is bound to its TLS connection. Some clients choose it wherever it is offered and cannot do it, such as mutt and neomutt of Debian: they cannot send then.")
	SMTPGreetDelay = durationSetting("smtp.greet_delay", 0, 0, 30*time.Second,
		"How long strangers wait for the greeting of port 25; who speaks before it is no mail server and is turned away. 0 switches it off. 3s keeps many senders of spam out.")
	SMTPRatePerAccount = intSetting("smtp.rate_per_account", 0, 0, 1_000_000,
		"Recipients that one account may send messages to within an hour, at all nodes together. 0 is no limit.")
	SMTPRatePerAddress = intSetting("smtp.rate_per_address", 0, 0, 1_000_000,
		"Messages that a stranger may send from one address (IPv6: one /64) within a minute, at all nodes together. 0 is no limit.")

	IMAPMaxConnectionsPerAddress = intSetting("imap.max_connections_per_address", 100, 1, 1_000_000,
		"Connections of a listener at each node at once from one address (IPv6: one /64) that have not logged in; the node itself may open as many as it likes.")
	IMAPMaxConnectionsPerUser = intSetting("imap.max_connections_per_user", 0, 0, 1_000_000,
		"Connections of a listener at each node at once of one account from one address, once it has logged in. 0: as many as imap.max_connections_per_address. Programs open up to ten for each device.")
	IMAPMaxCommandsBeforeLogin = intSetting("imap.max_commands_before_login", 100, 10, 1_000_000,
		"Commands that a client may send before it has logged in; then the connection is closed.")
	IMAPMaxFailedLogins = intSetting("imap.max_failed_logins", 3, 1, 1000,
		"Failed logins of a connection before it is closed.")
	IMAPMaxLineBytes = sizeSetting("imap.max_line_bytes", 64<<10, 8<<10, 1<<20,
		"Longest command without its literals; a longer one ends the connection. Mail programs name many messages in one.")
	IMAPMaxLiteralBytes = sizeSetting("imap.max_literal_bytes", 64<<10, 4<<10, 1<<20,
		"Most bytes of the literals in one command, such as words that are searched for. Messages that are stored have smtp.max_message_bytes.")
	IMAPMaxNesting = intSetting("imap.max_nesting", 32, 4, 1000,
		"Most parentheses in each other in a command.")
	IMAPMaxSearchDepth = intSetting("imap.max_search_depth", 32, 4, 1000,
		"Most keys of SEARCH in each other.")
	IMAPMaxSetRanges = intSetting("imap.max_set_ranges", imap.MaxRanges, 100, imap.MaxRanges,
		"Most ranges of messages that one command may name.")
	IMAPIdleTime = durationSetting("imap.idle_time", 31*time.Minute, 30*time.Minute, 24*time.Hour,
		"How long a client that has logged in may be silent, also in IDLE, before its connection is closed. RFC 9051 asks for 30 minutes at least.")
	IMAPWriteTime = durationSetting("imap.write_time", time.Minute, 5*time.Second, time.Hour,
		"How long a client may take to read a piece of an answer before its connection is closed.")
	IMAPSCRAMPlus = boolSetting("imap.scram_plus", false,
		"Whether the login SCRAM-SHA-256-PLUS is offered, as smtp.scram_plus says of sending: some clients choose it wherever it is offered and cannot do it.")

	POP3MaxConnectionsPerAddress = intSetting("pop3.max_connections_per_address", 100, 1, 1_000_000,
		"Connections of a listener at each node at once from one address (IPv6: one /64) that have not logged in; the node itself may open as many as it likes.")
	POP3MaxConnectionsPerUser = intSetting("pop3.max_connections_per_user", 0, 0, 1_000_000,
		"Connections of a listener at each node at once of one account from one address, once it has logged in. 0: as many as pop3.max_connections_per_address. Only one of them has the mailbox.")

	TLSClientNames = hostsSetting("tls.client_names",
		"Names under which mail programs reach the nodes, besides each node's own hostname: \"mail.example.org, imap.example.org\", also IP addresses. The certificates that the cluster's own CA signs are for them, too; those from files have to be made so.")

	MailboxUndeleteExtraBytes = sizeSetting(store.SettingUndeleteExtraBytes, store.DefaultUndeleteExtraBytes, 16<<20, 1<<40,
		"How much more deleted mail is kept for an account than it had in its folders at once. Beyond that, what was deleted first goes early.")
	MailboxUndeleteWindow = durationSetting(store.SettingUndeleteWindow, store.DefaultUndeleteWindow, 0, 365*day,
		"How long deleted messages, folders and accounts are kept, so that \"quorumail undelete\" can bring them back. 0 keeps nothing, and lets go of what is kept.")
	MailboxMaxPerAccount = intSetting(store.SettingMaxMailboxes, store.DefaultMaxMailboxes, 10, 1_000_000,
		"Most mailboxes that one account may have.")

	AccountQuotaBytes = sizeSetting(store.SettingQuotaBytes, 0, 0, 1<<50,
		"Bytes that an account may hold when it has no quota of its own. 0 is no limit.")
	AccountQuotaMessages = intSetting(store.SettingQuotaMessages, 0, 0, 1_000_000_000,
		"Messages that an account may hold when it has no quota of its own. 0 is no limit.")

	AuthArgon2Memory = sizeSetting("auth.argon2_memory", 19<<20, 8<<20, 256<<20,
		"Memory that one password hash takes, for passwords that are set from now on.")
	AuthArgon2Passes = intSetting("auth.argon2_passes", 2, 1, 16,
		"Passes over that memory, for passwords that are set from now on.")
	AuthSCRAMIterations = intSetting("auth.scram_iterations", 100_000, 4096, 1_000_000,
		"Rounds behind a SCRAM-SHA-256 key, for passwords that are set from now on. The user's own device has to compute them at each login by SCRAM.")
	AuthMinPasswordLength = intSetting("auth.min_password_length", 10, 1, 128,
		"Fewest characters of a password that an administrator or user may choose.")
	AuthRememberLogins = durationSetting("auth.remember_logins", 5*time.Minute, 0, time.Hour,
		"How long a node remembers that a password was right, so that clients which log in often cost little. 0 switches it off.")
	AuthFreeFailures = intSetting("auth.free_failures", 10, 1, 1000,
		"Failed logins to one account from one address (IPv6: one /64) before further ones are delayed. Ten times as many over all accounts delay those that did not log in from there within a month.")
	AuthMaxDelay = durationSetting("auth.max_delay", 15*time.Minute, time.Second, 24*time.Hour,
		"Longest that such an address has to wait before its next try for that account.")

	QueueMaxAge = durationSetting("queue.max_age", 5*day, time.Hour, 30*day,
		"How long delivery is tried before a message is returned to its sender.")
	QueuePerDestination = intSetting("queue.connections_per_destination", 20, 1, 200,
		"Messages that each node sends to one domain, or through one smarthost, at once. Fewer for a provider that complains.")
	QueueRetrySteps = stepsSetting("queue.retry_steps", []time.Duration{time.Minute, 5 * time.Minute, 15 * time.Minute, 30 * time.Minute, time.Hour}, 10*time.Second, 4*time.Hour,
		"How long a message waits after each failed attempt for its next one; the last step is that after all further ones. Each wait is a tenth shorter or longer, at random.")
	QueueWarnAfter = durationSetting("queue.warn_after", 4*time.Hour, 0, 30*day,
		"How long a message waits before its sender is told that it is delayed. 0 switches it off.")
	QueueAnswerWait = durationSetting("queue.answer_wait", 10*time.Minute, 0, 10*time.Minute,
		"How long a node that stops still waits for other systems that have a whole message and did not say yet whether they take it. Who has not "+
			"answered then may get it twice. The node asks systemd for that time; let another service manager wait for a minute more before it kills the node.")

	DeliveryQuotaGrace = durationSetting("delivery.quota_grace", 0, 0, 30*day,
		"How long mail for a full mailbox waits for room before it goes back to its sender. 0: it is refused at once, and the sending server keeps it; "+
			"the copy of one of several recipients, such as a member of a group, waits as long as other mail does (queue.max_age).")
	DeliverySRS = boolSetting("delivery.srs", true,
		"Whether mail that aliases, groups and people's rules pass on to other systems leaves with a return address of ours, from which bounces find back to its sender. "+
			"Without it many systems refuse such mail, for their check of the sender (SPF) fails.")
	DeliveryARC = boolSetting("delivery.arc", true,
		"Whether mail from outside that is passed on to other systems gets an ARC seal (RFC 8617), which tells them what our checks of its sender found. "+
			"It takes an RSA key for DKIM of the domain that passes it on.")
	DeliveryMTASTS = boolSetting("delivery.mta_sts", true,
		"Whether mail goes only to servers that the domain's own policy names, and only with their certificates, where there is one (RFC 8461).")
	DeliveryDANE = boolSetting("delivery.dane", true,
		"Whether servers must show what the DNS says of their certificates (RFC 7672). It needs dns.validating in the nodes' configuration.")

	NoticeLanguages = languagesSetting("notice.languages",
		"Languages of the notices about mail that was not delivered, in their order, for readers at this site. Each notice has all of them.", dsn.Vietnamese, dsn.English)
	NoticeLanguagesElsewhere = languagesSetting("notice.languages_elsewhere",
		"The same for readers at other systems.", dsn.English, dsn.Vietnamese)

	TraceKeepDays = intSetting(store.SettingTraceDays, store.DefaultTraceDays, 1, 3650,
		"Days for which it can be asked what became of a message (\"quorumail trace\").")

	DeliveryPlusSeparator = textSetting(store.SettingPlusSeparator, "+", plusSeparator,
		"What splits user+detail@domain. \"\" switches it off.")
)

// Settings lists all settings, sorted by name.
func Settings() []Setting {
	all := []Setting{
		SMTPMaxRecipients.Setting, SMTPMaxMessageBytes.Setting, SMTPTrustedNetworks.Setting, SMTPVerifyForUsers.Setting, SMTPGreetDelay.Setting,
		SMTPRatePerAccount.Setting, SMTPRatePerAddress.Setting, SMTPMaxConnections.Setting, SMTPMaxConnectionsPerAddress.Setting, SMTPMaxConnectionsPerUser.Setting, SMTPSCRAMPlus.Setting,
		IMAPMaxConnectionsPerAddress.Setting, IMAPMaxConnectionsPerUser.Setting, POP3MaxConnectionsPerAddress.Setting, POP3MaxConnectionsPerUser.Setting, TLSClientNames.Setting,
		IMAPMaxCommandsBeforeLogin.Setting, IMAPMaxFailedLogins.Setting, IMAPMaxLineBytes.Setting, IMAPMaxLiteralBytes.Setting, IMAPMaxNesting.Setting,
		IMAPMaxSearchDepth.Setting, IMAPMaxSetRanges.Setting, IMAPIdleTime.Setting, IMAPWriteTime.Setting, IMAPSCRAMPlus.Setting,
		SMTPMaxCommands.Setting, SMTPMaxErrors.Setting, SMTPMaxUnrecognised.Setting, SMTPMaxFailedLogins.Setting,
		MailboxUndeleteWindow.Setting, MailboxUndeleteExtraBytes.Setting, MailboxMaxPerAccount.Setting,
		AccountQuotaBytes.Setting, AccountQuotaMessages.Setting, AccountMinAllowanceBytes.Setting, AccountMaxAllowanceBytes.Setting,
		AuthArgon2Memory.Setting, AuthArgon2Passes.Setting, AuthSCRAMIterations.Setting, AuthMinPasswordLength.Setting,
		AuthRememberLogins.Setting, AuthFreeFailures.Setting, AuthMaxDelay.Setting,
		DeliveryQuotaGrace.Setting, DeliverySRS.Setting, DeliveryARC.Setting, DeliveryMTASTS.Setting, DeliveryDANE.Setting, QueueMaxAge.Setting, QueuePerDestination.Setting, QueueRetrySteps.Setting, QueueWarnAfter.Setting, QueueAnswerWait.Setting, NoticeLanguages.Setting, NoticeLanguagesElsewhere.Setting, TraceKeepDays.Setting, DeliveryPlusSeparator.Setting,
	}
	all = append(all, ClusterDrainNotice.Setting, ClusterFinishUpgradeAfter.Setting, SiteTimeZone.Setting, SitePostmaster.Setting)
	all = append(all, webSettings()...)
	all = append(all, frontEndSettings()...)
	all = append(all, tlsSettings()...)
	all = append(all, ClientsHostname.Setting, ClientsPorts.Setting)
	all = append(all, AddressBookAllDomains.Setting, AddressBookSiteReaders.Setting)
	all = append(all, ResolverNetworks.Setting, ResolverRate.Setting, ResolverLog.Setting)
	all = append(all, spamSettings()...)
	all = append(all, sendersSettings()...)
	all = append(all, OutboundSpam.Setting, OutboundRecipients.Setting, OutboundBulkSenders.Setting)
	all = append(all, backupSettings()...)
	all = append(all, healthSettings()...)
	all = append(all, checksSettings()...)
	slices.SortFunc(all, func(a, b Setting) int { return strings.Compare(a.Name, b.Name) })
	return all
}

// FindSetting finds a setting by its name. The error proposes the one that may have been meant.
func FindSetting(name string) (Setting, error) {
	var names []string
	for _, s := range Settings() {
		if s.Name == name {
			return s, nil
		}
		names = append(names, s.Name)
	}
	return Setting{}, fmt.Errorf("there is no setting %q%s", name, didYouMean(name, names))
}

// plusSeparator: RFC 5233 leaves the separator open. Letters and digits would cut real names, @ and dots addresses.
func plusSeparator(s string) error {
	if s == "" || s == "+" || s == "-" || s == "=" || s == "--" {
		return nil
	}
	return fmt.Errorf("%q cannot separate: choose +, -, =, -- or nothing", s)
}
