package config

import (
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/input"
	"github.com/quorumail/quorumail/protocol/smtp"
)

// The settings by which accounts that send spam are stopped.
var (
	OutboundSpam = intSetting("outbound.spam_per_hour", 20, 0, 1_000_000,
		"Maximum number of messages classified as spam or virus that one account may send per hour, across the cluster. "+
			"Above that, sending is blocked and the account's mail is held until \"quorumail account resume\". 0 means no limit.")
	OutboundRecipients = intSetting("outbound.recipients_per_hour", 1000, 0, 1_000_000,
		"Maximum number of distinct external recipients per account and hour, across the cluster. Above that, sending is blocked for the account. 0 means no limit.")
	OutboundBulkSenders = newSetting("outbound.bulk_senders", "accounts", nil, noRange,
		"Accounts that are exempt from outbound.recipients_per_hour, such as a newsletter sender. outbound.spam_per_hour still applies to them.",
		parseAccounts, func([]string) error { return nil }, func(list []string) string { return strings.Join(list, ", ") })
)

func parseAccounts(s string) (list []string, err error) {
	for _, one := range input.SplitAddresses(s) {
		a, err := smtp.ParseAddress(one)
		if err != nil {
			return nil, i18n.Errorf(nil, "config.bad-address", "%q is not a valid mail address: %w", one, err)
		}
		list = append(list, a.Canonical())
	}
	return list, nil
}
