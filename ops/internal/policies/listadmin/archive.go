package listadmin

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/directory"
	"github.com/quorumail/quorumail/queue/lists"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// archiveFolder is not INBOX, because anybody can send mail to the shared account's address.
const archiveFolder = "Posts"

// archiveOf returns the name of a list's archive, or "" if its folder does not exist.
func archiveOf(v *state.View, l lists.List) (string, error) {
	a, err := v.Account(l.ArchiveAccount)
	if err != nil {
		return "", store.IgnoreNotFound(err)
	}
	folder, err := v.Mailbox(l.ArchiveAccount, l.ArchiveFolder)
	if err != nil {
		return "", store.IgnoreNotFound(err)
	}
	return a.Address + "/" + folder.Name, nil
}

// archiveAccount returns the address and the name of the shared account that a list's archive gets.
func archiveAccount(l lists.List) (address, name string) {
	return strings.Replace(l.Address, "@", "-archive@", 1), l.Address + " (archive)"
}

// checkArchiveAddress refuses an archive whose address is in use. The members must not get the mail
// of another account, or of an earlier list that had the same address.
func checkArchiveAddress(v *state.View, l lists.List) error {
	address, name := archiveAccount(l)
	taken := i18n.Errorf(store.ErrExists, "mailing-list.archive-taken", "the archive needs the address %s, which is in use", address)
	if _, err := v.Alias(address); !errors.Is(err, store.ErrNotFound) {
		return cmp.Or(err, taken)
	}
	a, err := v.AccountByAddress(address)
	switch {
	case err != nil:
		return store.IgnoreNotFound(err)
	case a.Shared != name:
		return taken
	case idOf(a) == l.ArchiveAccount:
		return nil
	}
	usage, err := v.Usage(idOf(a))
	if err != nil || usage.Messages == 0 {
		return err
	}
	return i18n.Errorf(store.ErrExists, "mailing-list.archive-has-mail",
		"the account %s holds the archive of an earlier list, which the new members must not read: remove that account first, or give the list another address", address)
}

// openArchive gives the list a folder that its group can read, unless it has one.
func (s *Service) openArchive(ctx context.Context, l *lists.List) error {
	var existing string
	err := s.read(ctx, func(v *state.View) (err error) {
		if existing, err = archiveOf(v, *l); err != nil || existing != "" {
			return err
		}
		return checkArchiveAddress(v, *l)
	})
	if err != nil || existing != "" {
		return err
	}
	address, name := archiveAccount(*l)
	if err := s.Directory.CreateShared(ctx, address, directory.AccountChange{Shared: &name}); err != nil && !errors.Is(err, store.ErrExists) {
		return err
	}
	err = s.read(ctx, func(v *state.View) error {
		if err := checkArchiveAddress(v, *l); err != nil { // another request may have taken the address meanwhile
			return err
		}
		a, err := v.AccountByAddress(address)
		l.ArchiveAccount = idOf(a)
		return err
	})
	if err != nil {
		return err
	}
	if l.ArchiveFolder, err = s.findOrCreateFolder(ctx, l.ArchiveAccount); err != nil {
		return err
	}
	return s.Directory.Share(ctx, address+"/"+archiveFolder, l.Address, store.RightLookup|store.RightRead|store.RightSeen, false)
}

func (s *Service) findOrCreateFolder(ctx context.Context, account store.AccountID) (id store.MailboxID, err error) {
	_, err = s.Store.Propose(ctx, func(c *storepb.Command) {
		c.Op = &storepb.Command_CreateMailbox{CreateMailbox: &storepb.CreateMailbox{Account: uint64(account), Name: archiveFolder}}
	})
	if err != nil && !errors.Is(err, store.ErrExists) {
		return 0, err
	}
	err = s.read(ctx, func(v *state.View) error {
		folder, err := v.MailboxByName(account, archiveFolder)
		id = store.MailboxID(folder.GetId())
		return err
	})
	return id, err
}
