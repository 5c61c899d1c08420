package config

import (
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/input"
	"github.com/quorumail/quorumail/protocol/smtp"
)

// The settings of whom to believe about a sender, and of the reports that sites send each other.
var (
	ChecksForwarders = namesSetting("checks.forwarders", "domains", parseForwarder,
		"Trusted mailing lists and forwarders, by the domain (d=) of their ARC-Seal. "+
			"Mail that fails DMARC is not treated as forged if a valid seal from one of them says that it passed on arrival there.")
	ReportsAddresses = namesSetting("reports.addresses", "addresses", parseReportAddress,
		"Local addresses that receive DMARC and TLS reports, which \"quorumail reports\" summarizes. Outgoing reports are sent from the first address. "+
			"Empty means the postmaster of each domain.")
	ReportsSend = choiceSetting("reports.send", "off", []string{"off", "dmarc", "tls", "both"},
		"Which daily reports to send to domains that request them: DMARC aggregate reports (dmarc), TLS reports (tls), or both.")
)

// sendersSettings are all of them.
func sendersSettings() []Setting {
	return []Setting{ChecksForwarders.Setting, ReportsAddresses.Setting, ReportsSend.Setting}
}

// namesSetting is a list, empty by default, whose items are read one by one.
func namesSetting(name, kind string, parseOne func(string) (string, error), doc string) SettingOf[[]string] {
	parse := func(s string) (list []string, err error) {
		if list = List(s); kind == "addresses" {
			list = input.SplitAddresses(s)
		}
		for i := range list {
			if list[i], err = parseOne(list[i]); err != nil {
				return nil, err
			}
		}
		return list, nil
	}
	return newSetting(name, kind, nil, noRange, doc, parse, func([]string) error { return nil }, func(list []string) string { return strings.Join(list, ", ") })
}

func parseForwarder(s string) (string, error) {
	domain, err := smtp.ParseDomain(strings.TrimSuffix(s, "."))
	if err != nil || !strings.Contains(domain, ".") || strings.HasPrefix(domain, "[") {
		return "", i18n.Errorf(nil, "config.bad-arc-domain", "%q is not a valid domain: use the d= value of the forwarder's ARC-Seal field, such as lists.example.org", s)
	}
	return smtp.ASCIIDomain(domain)
}

func parseReportAddress(s string) (string, error) {
	a, err := smtp.ParseAddress(s)
	if err != nil || a.Domain == "" || a.NeedsUTF8() || strings.Contains(a.Local, ":") {
		return "", i18n.Errorf(nil, "config.bad-report-address", "%q is not a valid report address: use a form such as reports@example.org, with only ASCII before the @", s)
	}
	return a.Canonical(), nil
}
