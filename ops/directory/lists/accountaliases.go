package lists

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/directory"
	"github.com/quorumail/quorumail/ops/directory/listfile"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
)

// maxAccountAliases bounds the aliases of all accounts in a list.
const maxAccountAliases = 2 * listfile.MaxLines

// addAliases adds a step for each additional address of the accounts that were accepted. It runs
// after all accounts have their steps, one for each entry, so that no alias takes an account's address.
func (p accountPlan) addAliases(ctx context.Context, accounts []listfile.Account) error {
	for i, a := range accounts {
		owner := p.steps[i]
		if owner.Action == admin.ListRefuse {
			continue
		}
		if len(p.steps)-len(accounts)+len(a.Aliases) > maxAccountAliases {
			return i18n.Errorf(store.ErrInvalid, "lists.too-many-aliases", "the file has more than %d aliases: split it", maxAccountAliases)
		}
		for _, address := range a.Aliases {
			if !strings.Contains(address, "@") {
				address += "@" + smtp.DomainOf(owner.Address)
			}
			if canonical, _ := p.cfg.Directory.CheckAddress(address); canonical == owner.Address { // add reports an invalid address
				continue
			}
			if err := p.add(ctx, listfile.Entry{Line: a.Line, Address: address}, func(s *step) error { return p.decideAliasOf(s, owner.Address) }); err != nil {
				return err
			}
		}
	}
	slices.SortStableFunc(p.steps, func(a, b *step) int { return cmp.Compare(a.Line, b.Line) })
	return nil
}

// decideAliasOf creates an alias for an account. It never changes an alias that exists.
func (p accountPlan) decideAliasOf(s *step, account string) error {
	s.Targets = []string{account}
	other, old, err := p.holder(s.Address)
	switch {
	case err != nil:
		return err
	case strings.HasPrefix(s.Address, "@"):
		return because("address", errNoLocalPart)
	case slices.Contains(old.GetTargets(), account):
		return nil
	case other != nil || old != nil:
		return because("taken", i18n.Errorf(nil, "lists.alias-taken", "the address is in use, so it cannot become an alias of %s", account))
	}
	s.Action, s.round = admin.ListCreate, 1
	s.do = func(ctx context.Context) error {
		return p.cfg.Directory.CreateAlias(ctx, s.Address, directory.AliasSpec{Targets: s.Targets})
	}
	return p.caller.May(admin.Method{Name: "alias.add", Who: admin.DomainAdmins})
}
