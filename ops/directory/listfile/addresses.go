package listfile

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/input"
	"github.com/quorumail/quorumail/internal/lazy"
)

var (
	// Microsoft's tools join proxy addresses with spaces, "+", "," or ";". The X400 and X500
	// addresses among them contain all of these, so the SMTP addresses are picked out instead.
	smtpProxy = lazy.Regexp(`(?i)\b(smtp):([^\s@,;"]+@[\pL\d.-]*[\pL\d])`)
	anyProxy  = lazy.Regexp(`(?i)\b(smtp|x[45]00|sip|spo|eum):`)
	// routingAddress matches the addresses that only exist inside Microsoft 365 and Google Workspace.
	routingAddress = lazy.Regexp(`(?i)\.(onmicrosoft\.com|test-google-a\.com)$`)
	// dotNetType matches what PowerShell's Export-Csv writes for a value that is not a string.
	dotNetType = lazy.Regexp(`(?i)^(System|Microsoft)((\.[a-z]\w+)+(\x60\d.*|\[\])|(\.[a-z]\w+){2,}|\.Object|\.String)$`)
)

// readAddresses returns the address of a row's account, and sets the account's aliases.
func (t *accountTable) readAddresses(a *Account, r row) string {
	address := input.BareAddress(t.cell(r, colAddress))
	if m := smtpProxy().FindStringSubmatch(address); m != nil && m[0] == address {
		address = m[2]
	}
	primary, others := t.otherAddresses(a, r)
	upn := t.cell(r, colUPN)
	switch {
	case primary != "" && (address == "" || t.addressIsLogin && !routingAddress().MatchString(primary)):
		address = primary
	case (address == "" || routingAddress().MatchString(address) && !routingAddress().MatchString(upn)) && hasAt(upn):
		address = upn
		a.note(i18n.Errorf(nil, "lists.address-from-upn", "the user has no usable email address, so the user principal name is used"))
	}
	seen, routing := map[string]bool{strings.ToLower(address): true}, false
	for _, alias := range others {
		switch lower := strings.ToLower(alias); {
		case seen[lower]:
		case routingAddress().MatchString(alias) && (t.isLocal == nil || !t.isLocal(alias)):
			routing = true
		default:
			seen[lower], a.Aliases = true, append(a.Aliases, alias)
		}
	}
	if routing {
		a.note(i18n.Errorf(nil, "lists.routing-address", "the provider's internal addresses, such as those in onmicrosoft.com, are left out"))
	}
	if slices.ContainsFunc(t.indexes(colForwarding), func(i int) bool { return !isAbsent(r.at(i)) }) {
		a.warn(i18n.Errorf(nil, "lists.forwarding", "forwarding is not imported: set it up with quorumail forward"))
	}
	return address
}

// otherAddresses returns all addresses in the columns of aliases, and the primary one if exactly one
// is marked with "SMTP:" in capitals.
func (t *accountTable) otherAddresses(a *Account, r row) (primary string, all []string) {
	primaries := map[string]bool{}
	for _, i := range t.indexes(colAliases) {
		cell := unescapeFormula(r.at(i))
		if strings.HasSuffix(cell, "...}") {
			a.warn(i18n.Errorf(nil, "lists.truncated-aliases", "PowerShell truncated the list of addresses, so some aliases are missing"))
			cell = cell[:max(0, strings.LastIndex(cell, ","))]
		}
		if !anyProxy().MatchString(cell) {
			if !isAbsent(cell) {
				all = append(all, input.SplitAddresses(strings.Trim(cell, "{}"))...)
			}
			continue
		}
		for _, m := range smtpProxy().FindAllStringSubmatch(cell, -1) {
			if all = append(all, m[2]); m[1] == "SMTP" {
				primary, primaries[strings.ToLower(m[2])] = cmp.Or(primary, m[2]), true
			}
		}
	}
	if len(primaries) != 1 {
		primary = ""
	}
	return primary, all
}
