package outbound

import (
	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/queue/dsn"
	"github.com/quorumail/quorumail/queue/letter"
)

// Message says which limit the account exceeded.
func (s Stop) Message() i18n.Message {
	if s.Cause == Spam {
		return i18n.New("outbound.spam-limit", "it sent more than %d messages that look like spam or contain a virus within an hour", s.Limit)
	}
	return i18n.New("outbound.recipient-limit", "it sent mail to more than %d external addresses within an hour", s.Limit)
}

// Why returns Message in English.
func (s Stop) Why() string { return s.Message().Text }

// WhyInVietnamese returns Message in Vietnamese.
func (s Stop) WhyInVietnamese() string { return s.Message().In(string(dsn.Vietnamese)) }

// text is the notification for the account's owner and the postmaster.
func (s Stop) text(l dsn.Language) (subject, body string) {
	return letter.Localized(i18n.New("outbound.blocked-subject", "Sending is blocked for %s", s.Address),
		i18n.New("outbound.blocked-body", `Sending is blocked for %[1]s: %[2]s. The account may be compromised.

Mail that it sends from now on is held in the queue, not lost. It still receives mail.
If this is your account, please call your administrator: a reply to this message would be held too.

For the administrator, to list the held mail:
    quorumail queue list --held --account %[1]s
If the owner sent it:
    quorumail account resume %[1]s --release
Otherwise, remove the account's app passwords, and then run:
    quorumail account passwd %[1]s
    quorumail account resume %[1]s --delete
`, s.Address, s.Message()))(l)
}

// heldMembersText is the notification about copies that are held without a stop.
func heldMembersText(list, account string) func(dsn.Language) (subject, body string) {
	return letter.Localized(i18n.New("outbound.members-subject", "Posts to %s are held for some members", list),
		i18n.New("outbound.members-body", `The external members whom %[1]s added to %[2]s exceed that account's hourly sending limit.

Their copies are held in the queue, not lost. The other members get the posts, and the account is not blocked.

For the administrator, to list the held copies:
    quorumail queue list --held
To send them:
    quorumail account resume %[1]s --release
To delete them:
    quorumail account resume %[1]s --delete
`, account, list))
}
