package directory

import (
	"errors"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
)

// ifNotFound replaces the text of store.ErrNotFound with m, which names what is missing. It returns
// other errors unchanged.
func ifNotFound(err error, m i18n.Message) error {
	if errors.Is(err, store.ErrNotFound) {
		return m.Err(err)
	}
	return err
}

func noSuchAccount(address smtp.Address) i18n.Message {
	return i18n.New("directory.no-account", "account %s does not exist", address)
}

func noSuchDomain(name string) i18n.Message {
	return i18n.New("directory.no-domain", "domain %s does not exist (see: quorumail domain list)", name)
}

func noSuchAlias(address smtp.Address, group bool) i18n.Message {
	if group {
		return i18n.New("directory.no-group", "group %s does not exist", address)
	}
	return i18n.New("directory.no-alias", "alias %s does not exist", address)
}
