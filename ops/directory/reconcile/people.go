package reconcile

import (
	"cmp"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/input"
	"github.com/quorumail/quorumail/ops/directory"
	"github.com/quorumail/quorumail/ops/directory/ldapclient"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// person is a user who has an address in the directory's domains.
type person struct {
	ldapclient.Person
	address   string           // the main one
	addresses []string         // all, canonical
	account   *storepb.Account // nil: none so far
	contested bool             // another person has the same main address
}

// readPeople finds each person's addresses, and the account that is theirs already.
func (p *planner) readPeople(list []ldapclient.Person) {
	byEntry := map[string]*storepb.Account{}
	for _, a := range p.accounts {
		if a.Source.GetDirectory() == p.Directory && a.Id > byEntry[a.Source.Entry].GetId() { // there are two if a removed one was brought back
			byEntry[a.Source.Entry] = a
		}
	}
	seen := map[string]string{}
	for _, entry := range slices.SortedFunc(slices.Values(list), func(a, b ldapclient.Person) int { return cmp.Compare(a.DN, b.DN) }) {
		one := &person{Person: entry, account: byEntry[entry.ID]}
		if entry.Kind != ldapclient.SystemMailbox { // whose addresses are often invalid
			one.address, one.addresses = p.addressesOf(entry.Entry, func(address string) bool { return address == one.account.GetAddress() })
		}
		switch {
		case entry.Kind == ldapclient.SystemMailbox || p.readForward(one):
			p.noMailbox[entry.ID] = true
		case one.address == "":
		case entry.ID == "":
			p.problem(entry.DN, i18n.Stored("ldap.no-id", "the entry has none of the attributes listed in id-attribute"))
		case seen[entry.ID] != "":
			p.problem(entry.DN, i18n.Stored("ldap.duplicate-id", "the entry has the same ID as %s", seen[entry.ID]))
		default:
			seen[entry.ID] = entry.DN
			p.people = append(p.people, one)
		}
	}
}

// addressesOf picks an entry's main address. Among equals the current one stays, so that the order of values renames nobody.
func (p *planner) addressesOf(e ldapclient.Entry, current func(string) bool) (main string, all []string) {
	equals := p.usable(e.DN, e.Main)
	all = slices.Concat(equals, p.usable(e.DN, e.Aliases))
	if len(all) == 0 {
		return "", nil
	}
	if len(equals) == 0 {
		equals = all
	}
	return equals[max(0, slices.IndexFunc(equals, current))], all
}

func (p *planner) usable(dn string, addresses []string) (list []string) {
	for _, text := range addresses {
		a, err := smtp.ParseAddress(strings.TrimSpace(text))
		if err != nil {
			p.problem(dn, i18n.Stored("ldap.invalid-address", "%.100q is not a valid email address: %v", text, err))
			continue
		}
		switch base, _, _ := a.SplitDetail(p.separator); {
		case !slices.Contains(p.Domains, a.Domain):
		case base.Canonical() != a.Canonical():
			p.problem(dn, i18n.Stored("ldap.address-separator",
				"%s contains the recipient delimiter %q, which is not allowed in an address", a, p.separator))
		default:
			list = append(list, a.Canonical())
		}
	}
	return list
}

// displayName makes any value fit for a name.
func displayName(s string) string {
	s = norm.NFC.String(strings.Join(strings.FieldsFunc(s, func(r rune) bool { return unicode.IsSpace(r) || unicode.IsControl(r) }), " "))
	return strings.TrimSpace(strings.ToValidUTF8(s[:min(len(s), directory.MaxNameBytes)], ""))
}

// ParseQuota reads a size as directories hold them: bytes, "5GiB", or Dovecot's "5G" and "*:storage=5G". 0 means no limit there.
func ParseQuota(text string) (bytes int64, err error) {
	size, inKiB := strings.CutPrefix(strings.ToLower(strings.TrimSpace(text)), "*:storage=")
	size = strings.TrimPrefix(size, "*:bytes=")
	switch {
	case size == "-1":
		return store.Unlimited, nil
	case inKiB:
		bytes, err = input.SizeIn(size, "k")
	default:
		bytes, err = input.Size(size)
	}
	return cmp.Or(bytes, store.Unlimited), err
}
