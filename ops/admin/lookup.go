package admin

import (
	"errors"
	"fmt"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/store"
)

// AccountError adds the address to an error from looking up an account.
func AccountError(address string, err error) error {
	if errors.Is(err, store.ErrNotFound) {
		return i18n.Errorf(err, "api.no-account", "account %s does not exist", address)
	}
	return fmt.Errorf("look up account %s: %w", address, err)
}

// DomainError adds the name to an error from looking up a domain.
func DomainError(domain string, err error) error {
	if errors.Is(err, store.ErrNotFound) {
		return i18n.Errorf(err, "api.no-domain", "domain %[1]s does not exist: add it first (quorumail domain add %[1]s)", domain)
	}
	return fmt.Errorf("look up domain %s: %w", domain, err)
}
