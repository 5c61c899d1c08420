package mailsearch

import (
	"errors"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/store"
)

// resolveAccount replaces the filter's address with that of its account. It leaves an address outside
// the auditor's scope alone, so the answer does not reveal which accounts exist there.
func (s *scan) resolveAccount() error {
	if s.filter.account == "" {
		return nil
	}
	address, err := s.v.PrimaryAddress(s.filter.account)
	if err != nil || !s.query.Scope.Manages(address) {
		return err
	}
	for _, known := range s.accounts {
		if strings.EqualFold(known, address) {
			s.filter.account = known
			return nil
		}
	}
	_, aliasErr := s.v.Alias(address)
	found, err := s.v.Resolve(address)
	if err := errors.Join(store.IgnoreNotFound(aliasErr), store.IgnoreNotFound(err)); err != nil && !errors.Is(err, store.ErrTooLarge) {
		return err
	}
	// An alias or a detail must lead to the account: a catch-all would also take a mistyped address.
	if len(found) != 1 || found[0].Account == 0 || aliasErr != nil && found[0].Detail == "" {
		return i18n.Errorf(store.ErrNotFound, "archive.no-account",
			"no present or removed account has the address %s: to find the mail of a group, a list or another address, search by sender or recipient", s.filter.account)
	}
	s.filter.account = found[0].Address
	return nil
}
