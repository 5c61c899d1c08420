package scope

import (
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Scope is a set of accounts. Its text is stored data.
type Scope string

// The kinds of scopes, from the most specific to the least.
const (
	KindAccount = "account"
	KindGroup   = "group"
	KindDomain  = "domain"
	KindSite    = "site"
)

// Site is the scope of all accounts.
const Site Scope = KindSite

// Domain returns the scope of a domain's accounts.
func Domain(name string) Scope { return Scope(KindDomain + ":" + name) }

// Group returns the scope of a group's members, including those of nested groups.
func Group(address string) Scope { return Scope(KindGroup + ":" + address) }

// Account returns the scope of one account.
func Account(id store.AccountID) Scope {
	return Scope(KindAccount + ":" + strconv.FormatUint(uint64(id), 10))
}

// Kind returns KindAccount, KindGroup, KindDomain or KindSite.
func (s Scope) Kind() string {
	kind, _, _ := strings.Cut(string(s), ":")
	return kind
}

func (s Scope) value() string {
	_, value, _ := strings.Cut(string(s), ":")
	return value
}

// AccountID returns the id of an account's scope, and 0 for the other kinds.
func (s Scope) AccountID() store.AccountID {
	if s.Kind() != KindAccount {
		return 0
	}
	id, _ := strconv.ParseUint(s.value(), 10, 64)
	return store.AccountID(id)
}

// Parse finds the scope that an administrator names: "site", a domain, or the address of an account
// or a group. The text must be in canonical form, except for its case. The error is store.ErrNotFound
// if there is no such thing.
func Parse(v *state.View, text string) (Scope, error) {
	text = strings.ToLower(strings.TrimPrefix(strings.TrimSpace(text), "@"))
	if text == KindSite {
		return Site, nil
	}
	s, err := find(v, text)
	if errors.Is(err, store.ErrNotFound) {
		return "", i18n.Errorf(store.ErrNotFound, "scope.unknown", "%q is not a domain, a group or an account of this site", text)
	}
	return s, err
}

func find(v *state.View, text string) (Scope, error) {
	if !strings.Contains(text, "@") {
		d, err := v.Domain(text)
		if d.GetAliasOf() != "" {
			return Domain(d.AliasOf), nil
		}
		return Domain(text), err
	}
	address, err := v.PrimaryAddress(text)
	if err != nil {
		return "", err
	}
	if a, err := v.AccountByAddress(address); !errors.Is(err, store.ErrNotFound) {
		return Account(store.AccountID(a.GetId())), err
	}
	alias, err := v.Alias(address)
	if err == nil && !alias.Group {
		err = store.ErrNotFound
	}
	return Group(address), err
}

// Name returns the text that Parse accepts for s. The error is store.ErrNotFound if the account has
// been removed.
func (s Scope) Name(v *state.View) (string, error) {
	switch s.Kind() {
	case KindSite:
		return KindSite, nil
	case KindAccount:
		a, err := v.Account(s.AccountID())
		return a.GetAddress(), err
	}
	return s.value(), nil
}

// Exists reports whether the domain, group or account of s exists. Any other scope does.
func (s Scope) Exists(v *state.View) (_ bool, err error) {
	switch s.Kind() {
	case KindDomain:
		_, err = v.Domain(s.value())
	case KindAccount:
		_, err = v.Account(s.AccountID())
	case KindGroup:
		alias, err := v.Alias(s.value())
		return alias.GetGroup(), store.IgnoreNotFound(err)
	}
	return err == nil, store.IgnoreNotFound(err)
}

// Domain returns the domain that s belongs to, and "" for the site. A group can have members in
// other domains.
func (s Scope) Domain(v *state.View) (string, error) {
	if s == Site {
		return "", nil
	}
	name, err := s.Name(v)
	return domainOf(name), err
}

func domainOf(address string) string { return address[strings.LastIndexByte(address, '@')+1:] }

// Of lists the scopes that contain an account, the most specific first: the account, its groups in
// the order of their addresses, its domain and the site.
func Of(v *state.View, a *storepb.Account) ([]Scope, error) {
	sources, err := v.GroupsOf(a.Address)
	if err != nil {
		return nil, err
	}
	scopes := []Scope{Account(store.AccountID(a.Id))}
	for _, address := range sources {
		alias, err := v.Alias(address)
		if store.IgnoreNotFound(err) != nil {
			return nil, err
		}
		if alias.GetGroup() {
			scopes = append(scopes, Group(address))
		}
	}
	return append(scopes, Domain(domainOf(a.Address)), Site), nil
}

// Accounts lists the accounts in s, by id.
func (s Scope) Accounts(v *state.View) (list []*storepb.Account, failed error) {
	if id := s.AccountID(); id != 0 {
		a, err := v.Account(id)
		if err != nil {
			return nil, store.IgnoreNotFound(err)
		}
		return []*storepb.Account{a}, nil
	}
	err := v.Accounts(0, func(a *storepb.Account) bool {
		var scopes []Scope
		if scopes, failed = Of(v, a); slices.Contains(scopes, s) {
			list = append(list, a)
		}
		return failed == nil
	})
	return list, errors.Join(err, failed)
}
