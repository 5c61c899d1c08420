package reconcile

import (
	"maps"
	"slices"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/directory/internal/loginname"
	"github.com/quorumail/quorumail/ops/directory/ldapclient"
)

// assignLoginNames fills Plan.LoginNames. Users without a mailbox count too, so that their name does
// not lead to a namesake's account.
func (p *planner) assignLoginNames(people []ldapclient.Person) {
	holders := holdersOf(people, func(e ldapclient.Person) []string { return e.QualifiedLogins })
	// As in Active Directory, an explicit UPN takes precedence over another user's implicit one.
	maps.Copy(holders, holdersOf(people, func(e ldapclient.Person) []string { return e.Logins }))
	withAccount := map[string]*person{}
	for _, one := range p.people {
		if one.account != nil {
			withAccount[one.ID] = one
		}
	}
	p.LoginNames = map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(holders)) {
		for _, id := range holders[name] {
			switch one, other := withAccount[id], p.accountAt(name); {
			case one == nil:
			case other != "" && other != one.account.Address:
				p.problem(one.DN, i18n.Stored("ldap.login-is-address", "the user cannot log in as %s, which is the address of another account", name))
			case len(holders[name]) > 1 && other == "":
				p.LoginNames[name] = ""
				p.problem(one.DN, i18n.Stored("ldap.duplicate-login", "the user cannot log in as %.100q, which is also another user's login name", name))
			case other == "":
				p.LoginNames[name] = id
			}
		}
	}
}

// holdersOf returns the IDs of the users who have each canonical name.
func holdersOf(people []ldapclient.Person, names func(ldapclient.Person) []string) map[string][]string {
	holders := map[string][]string{}
	for _, entry := range people {
		for _, name := range names(entry) {
			if name = loginname.Canonical(name); name != "" && !slices.Contains(holders[name], entry.ID) {
				holders[name] = append(holders[name], entry.ID)
			}
		}
	}
	return holders
}

// accountAt returns the primary address of the account that a login with an address reaches, or "".
func (p *planner) accountAt(address string) string {
	if alias := p.aliases[address]; alias.GetSource() != "" && !alias.Group && len(alias.Targets) == 1 {
		address = alias.Targets[0]
	}
	return p.accounts[address].GetAddress()
}
