package config

import (
	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/smtp"
)

// The settings of the listeners ldap and ldaps.
var (
	AddressBookAllDomains = boolSetting("address_book.all_domains", false,
		"Whether the LDAP address book shows every user the accounts and groups of all domains, instead of only those of their own domain.")
	AddressBookSiteReaders = namesSetting("address_book.site_readers", "addresses", parseSiteReader,
		"Comma-separated accounts that always see all domains over LDAP, such as the service account of Nextcloud or a printer.")
)

func parseSiteReader(s string) (string, error) {
	a, err := smtp.ParseAddress(s)
	if err != nil || a.Domain == "" {
		return "", i18n.Errorf(nil, "config.bad-account", "%q is not a valid account address: use a form such as printer@example.org", s)
	}
	return a.Canonical(), nil
}
