package authority

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// givesNoAccess are the changes by which nobody gets into an account or at its mail. Any other is taken to be such a one.
var givesNoAccess = []string{"account.set", "account.remove", "account.session.end", "account.app-password.remove", "vacation.set", "account.secure"}

// protect keeps a caller from gaining rights by taking over an address that has them.
func (a *Authority) protect(ctx context.Context, subject string) error {
	caller := admin.CallerOf(ctx)
	v := a.cfg.Store.View() // the caller was found behind the read barrier
	defer v.Close()
	if domain, ok := strings.CutPrefix(subject, "@"); ok { // as lists name a catch-all
		return protectCatchAll(v, caller.Scope, domain)
	}
	address, err := smtp.ParseAddress(strings.TrimSpace(subject))
	if err != nil || caller.Covers(admin.Scope{Site: true}) && caller.Prove(admin.JustLoggedIn) == nil {
		return nil // what is no address is a domain, or the method's to refuse
	}
	account, err := v.AccountByAddress(address.Canonical())
	if err == nil {
		err = protectRole(v, caller, account)
	} else if errors.Is(err, store.ErrNotFound) {
		err = nil
	}
	if err != nil || caller.Site || slices.Contains(givesNoAccess, caller.Method) {
		return err
	}
	trusted, err := trustedElsewhere(v, caller.Scope, address.Canonical())
	if trusted || sendsAsOthers(caller.Scope, account) {
		return admin.Denied("%s has rights in a domain that you do not administer (a shared mailbox, a group, or sending as it): ask an administrator of all", address)
	}
	return err
}

func protectRole(v *state.View, caller admin.Caller, account *storepb.Account) error {
	role, err := RoleOf(v, store.AccountID(account.Id))
	switch {
	case err != nil || role == nil:
		return err
	case !caller.Covers(*role):
		return admin.Denied("%s is an administrator who may do more than you: ask an administrator of all", account.Address)
	}
	return caller.Prove(admin.JustLoggedIn) // or a new password would do in the place of the old one
}

// protectCatchAll refuses a new catch-all while another domain's mail is led to an address that nobody has.
func protectCatchAll(v *state.View, s admin.Scope, domain string) error {
	trusted, err := trustedElsewhere(v, s, domain)
	if trusted {
		return admin.Denied("the catch-all of %s would get mail of a domain that you do not administer: ask an administrator of all", domain)
	}
	return err
}

// checkRemoval keeps the catch-all from inheriting what another domain has given an account.
func checkRemoval(v *state.View, s admin.Scope, r admin.AccountRequest) error {
	account, err := accountAt(v, r.Address)
	if err != nil {
		return err
	}
	if domain, err := v.Domain(admin.DomainOf(account.Address)); err != nil || domain.CatchAll == "" {
		return err
	}
	trusted, err := trustedElsewhere(v, s, account.Address)
	if trusted {
		return admin.Denied("another domain trusts %s, and the catch-all would take its place: suspend it, or ask an administrator of all", account.Address)
	}
	return err
}

func sendsAsOthers(s admin.Scope, account *storepb.Account) bool {
	return slices.ContainsFunc(account.GetMaySendAs(), func(sender string) bool { return !managesSender(s, sender) })
}

// managesSender takes an address or "@domain".
func managesSender(s admin.Scope, sender string) bool {
	return s.Manages(strings.TrimPrefix(strings.TrimSpace(sender), "@"))
}

// trustedElsewhere tells whether mail or mailboxes from outside the scope come to an address, also by way of groups.
func trustedElsewhere(v *state.View, s admin.Scope, address string) (bool, error) {
	sources, err := sourcesOfMail(v)
	if err != nil {
		return false, err
	}
	seen := map[string]bool{}
	for todo := []string{address}; len(todo) > 0; todo = todo[1:] {
		name := todo[0]
		if seen[name] {
			continue
		}
		seen[name] = true
		owners, err := v.Grantors(name)
		if err != nil {
			return false, err
		}
		if slices.ContainsFunc(append(owners, name), func(x string) bool { return !s.Manages(x) }) {
			return true, nil
		}
		todo = append(todo, sources[name]...)
	}
	return false, nil
}

// sourcesOfMail maps an address to the aliases and groups that lead to it, and to the domains whose catch-all it is; and a domain to those that lead to
// an address of it which nobody has.
func sourcesOfMail(v *state.View) (map[string][]string, error) {
	settings, err := v.Settings()
	if err != nil {
		return nil, err
	}
	separator := config.DeliveryPlusSeparator.From(func(name string) (string, bool) { value, ok := settings[name]; return value, ok })
	sources := map[string][]string{}
	add := func(source string, targets ...string) bool {
		for _, target := range targets {
			if address, err := smtp.ParseAddress(target); err == nil {
				base, _, _ := address.SplitDetail(separator)
				sources[base.Canonical()] = append(sources[base.Canonical()], source)
				if vacant(v, base.Canonical()) {
					domain := admin.DomainOf(target)
					sources[domain] = append(sources[domain], source)
				}
			}
		}
		return true
	}
	domains, err := v.Domains()
	for _, d := range domains {
		add(d.Name, d.CatchAll)
	}
	return sources, errors.Join(err, v.Aliases("", func(a *storepb.Alias) bool { return add(a.Address, a.Targets...) }))
}

// vacant tells whether no account, alias or group has an address. In doubt none has.
func vacant(v *state.View, address string) bool {
	_, err := v.AccountByAddress(address)
	if err != nil {
		_, err = v.Alias(address)
	}
	return err != nil
}
