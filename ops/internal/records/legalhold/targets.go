package legalhold

import (
	"errors"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// target is what an address or a domain's name stands for.
type target struct {
	name     string   // canonical, and not in an alias domain
	accounts []uint64 // those that have the address, or had it when they were removed
	isGroup  bool
	isDomain bool
	exists   bool
}

// resolve looks up an address or a domain of the caller. It need not exist.
func (v *snapshot) resolve(caller admin.Caller, text string) (t target, err error) {
	text = strings.TrimPrefix(strings.TrimSpace(text), "@")
	if err := caller.Require(text); err != nil {
		return t, err
	}
	if address, invalid := smtp.ParseAddress(text); invalid == nil {
		t, err = v.resolveAddress(address.Canonical())
	} else if domain := admin.DomainOf(text); domain != "" {
		t, err = v.resolveDomain(domain)
	} else {
		return t, i18n.Errorf(store.ErrInvalid, "legal-hold.bad-target", "%.300q is neither an address nor a domain", text)
	}
	return t, errors.Join(err, caller.Require(t.name))
}

func (v *snapshot) resolveAddress(address string) (t target, err error) {
	if t.name, err = v.PrimaryAddress(address); err != nil {
		return t, err
	}
	a, accountErr := v.AccountByAddress(t.name)
	if accountErr == nil {
		t.accounts = append(t.accounts, a.Id)
	}
	for id, removed := range v.removed {
		if removed.Address == t.name {
			t.accounts = append(t.accounts, id)
		}
	}
	alias, err := v.Alias(t.name)
	t.isGroup = alias.GetGroup()
	t.exists = t.isGroup || len(t.accounts) > 0
	return t, errors.Join(store.IgnoreNotFound(accountErr), store.IgnoreNotFound(err))
}

// resolveDomain also knows a removed domain, while one of its accounts can be undeleted.
func (v *snapshot) resolveDomain(name string) (target, error) {
	d, err := v.Domain(name)
	t := target{name: name, isDomain: true, exists: err == nil}
	if d.GetAliasOf() != "" {
		t.name = d.AliasOf
	}
	for _, removed := range v.removed {
		t.exists = t.exists || admin.DomainOf(removed.Address) == name
	}
	return t, store.IgnoreNotFound(err)
}

func (t target) isCoveredBy(h *storepb.LegalHold) bool {
	return slices.Contains(h.Domains, admin.DomainOf(t.name)) || slices.ContainsFunc(t.accounts, func(id uint64) bool { return slices.Contains(h.Accounts, id) })
}
