package dsn

import (
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
)

// Language is the tag of one in which notices are written.
type Language string

// The languages.
const (
	Vietnamese Language = "vi"
	English    Language = "en"
)

// Languages returns all supported languages: the default ones first, in their default order.
func Languages() []Language {
	all := defaultLanguages()
	for _, tag := range i18n.Languages() {
		if !slices.Contains(all, Language(tag)) {
			all = append(all, Language(tag))
		}
	}
	return all
}

func defaultLanguages() []Language { return []Language{Vietnamese, English} }

// languages returns the languages of the report, in their order.
func (r *Report) languages() []Language {
	if len(r.Languages) == 0 {
		return defaultLanguages()
	}
	return r.Languages
}

// join concatenates a text in each of the report's languages.
func (r *Report) join(sep string, text func(language string) string) string {
	var parts []string
	for _, l := range r.languages() {
		parts = append(parts, text(string(l)))
	}
	return strings.Join(parts, sep)
}

// The texts below are for readers who know nothing about mail servers, so they avoid status codes
// and protocol names.

// subjects precede the subject of the original message.
var subjects = [...]i18n.Message{
	Failed:       i18n.New("dsn.subject-failed", "Undelivered mail"),
	Delayed:      i18n.New("dsn.subject-delayed", "Delayed mail"),
	Delivered:    i18n.New("dsn.subject-delivered", "Delivered mail"),
	Relayed:      i18n.New("dsn.subject-relayed", "Relayed mail"),
	Expanded:     i18n.New("dsn.subject-expanded", "Mail forwarded to a group"),
	DoubleBounce: i18n.New("dsn.subject-double-bounce", "Undeliverable bounce"),
}

// intros say what happened to the message as a whole.
var intros = [...]i18n.Message{
	Failed:       i18n.New("dsn.intro-failed", "Your message could not be delivered to the recipients below."),
	Delayed:      i18n.New("dsn.intro-delayed", "Your message has not yet been delivered to the recipients below. This is only a warning: you do not need to send it again."),
	Delivered:    i18n.New("dsn.intro-delivered", "You requested a delivery receipt. Your message was delivered to the recipients below."),
	Relayed:      i18n.New("dsn.intro-relayed", "You requested a delivery receipt. Your message was relayed to the servers of the recipients below."),
	Expanded:     i18n.New("dsn.intro-expanded", "You requested a delivery receipt. Your message was forwarded to the members of the groups below."),
	DoubleBounce: i18n.New("dsn.intro-double-bounce", "To the postmaster: a bounce could not be delivered to the addresses below, so these senders do not know that their mail did not arrive."),
}

// advice explains one result: what happened, and what the reader can do.
type advice struct{ what, todo i18n.Message }

func withHelp(todo i18n.Message) i18n.Message {
	return i18n.Join(" ", todo, i18n.New("dsn.help", "If you need help, forward this notification to your mail administrator."))
}

var seeReason = withHelp(i18n.New("dsn.see-reason", "See the reason below."))

var failureAdvice = [reasons]advice{
	other: {i18n.New("dsn.other", "The receiving server did not accept the message."), seeReason},
	noUser: {i18n.New("dsn.no-user", "The recipient's address does not exist."),
		i18n.New("dsn.no-user-advice", "Check the spelling of the address, especially the part before the @, and send the message again.")},
	noDomain: {i18n.New("dsn.no-domain", "The domain (the part of the address after the @) does not exist or does not accept mail."),
		i18n.New("dsn.no-domain-advice", "Check the spelling of the part after the @, and send the message again.")},
	mailboxFull: {i18n.New("dsn.mailbox-full", "The recipient's mailbox is full."),
		i18n.New("dsn.mailbox-full-advice", "Let the recipient know in another way, such as by phone, and send the message again later.")},
	suspended: {i18n.New("dsn.suspended", "The recipient's mailbox is suspended or no longer in use."),
		i18n.New("dsn.suspended-advice", "Contact the recipient in another way.")},
	tooLarge: {i18n.New("dsn.too-large", "The message is larger than the receiving server allows."),
		i18n.New("dsn.too-large-advice", "Remove some attachments, split the message into several, or send a download link instead.")},
	refused: {i18n.New("dsn.rejected", "The receiving server rejected the message because of its policy, possibly as spam."),
		withHelp(i18n.New("dsn.rejected-advice", "Contact the recipient in another way and ask them to allow your mail."))},
	badSender: {i18n.New("dsn.bad-sender", "The receiving server does not accept the sender's address."),
		withHelp(i18n.New("dsn.bad-sender-advice", "Check the sender's address in your mail client."))},
	badServer: {i18n.New("dsn.bad-server", "The receiving server could not verify the sending mail server by its DNS records."),
		i18n.New("dsn.bad-server-advice", "Forward this notification to your mail administrator, who can correct the records.")},
	unreachable: {i18n.New("dsn.unreachable", "The message could not be delivered to the receiving server after many attempts, and we have given up."),
		i18n.New("dsn.unreachable-advice", "Send it again later. If that fails too, contact the recipient in another way.")},
	needsTLS: {i18n.New("dsn.needs-tls", "This message requires an encrypted connection, which the receiving server could not provide."),
		withHelp(i18n.New("dsn.needs-tls-advice", "The message was not sent unencrypted."))},
	needsUTF8: {i18n.New("dsn.needs-utf8", "An address or a header of the message contains characters that the receiving server does not support."),
		i18n.New("dsn.needs-utf8-advice", "Use sender and recipient addresses without accents or other special characters.")},
	conversion: {i18n.New("dsn.conversion", "The receiving server does not accept the format of the message."),
		i18n.New("dsn.conversion-advice", "Send the content in another format, for example as an attachment.")},
	loop: {i18n.New("dsn.loop", "The message was caught in a mail loop between servers and was stopped."),
		withHelp(i18n.New("dsn.loop-advice", "Forwarding is probably misconfigured."))},
	stopped: {i18n.New("dsn.stopped", "An administrator or a policy of this mail system blocked the message, so it was not sent."), seeReason},
	local:   {i18n.New("dsn.local", "This mail system could not deliver the message."), seeReason},
}

// progressAdvice is for the actions that are not failures.
var progressAdvice = [Expanded + 1]advice{
	Delayed: {i18n.New("dsn.delayed", "The receiving server is temporarily not accepting the message."),
		i18n.New("dsn.delayed-advice", "You do not need to do anything. We will keep trying.")},
	Delivered: {what: i18n.New("dsn.delivered", "The message is in the mailbox.")},
	Relayed:   {what: i18n.New("dsn.relayed", "The message was relayed to a server that does not send delivery receipts, so you may get no further notification.")},
	Expanded:  {what: i18n.New("dsn.expanded", "The message was forwarded to the members. You will not get a receipt for each member.")},
}
