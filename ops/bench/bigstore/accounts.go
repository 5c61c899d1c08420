package bigstore

import (
	"context"
	"errors"
	"fmt"

	"github.com/quorumail/quorumail/protocol/sasl"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// createAccounts creates the domain, and the accounts and mailboxes of folders, which are grouped by
// account. It records their ids in the folders.
func (n *node) createAccounts(ctx context.Context, folders []*folder) error {
	password, err := hashPassword(ctx)
	if err != nil {
		return fmt.Errorf("hash the password: %w", err)
	}
	domain := &storepb.PutDomain{Create: true, Domain: &storepb.Domain{Name: Domain}}
	if _, err := n.create(&storepb.Command{Op: &storepb.Command_PutDomain{PutDomain: domain}}); err != nil {
		return fmt.Errorf("create the domain %s: %w", Domain, err)
	}
	var account uint64
	for i, f := range folders {
		if i == 0 || f.address != folders[i-1].address {
			put := &storepb.PutAccount{Create: true, Account: &storepb.Account{Address: f.address}, Credentials: []*storepb.Credential{password}}
			if account, err = n.create(&storepb.Command{Op: &storepb.Command_PutAccount{PutAccount: put}}); err != nil {
				return fmt.Errorf("create the account %s: %w", f.address, err)
			}
		}
		f.account = account
		if f.mailbox, err = n.findOrCreateMailbox(account, f.name); err != nil {
			return fmt.Errorf("create %s of %s: %w", f.name, f.address, err)
		}
	}
	return nil
}

// hashPassword returns one credential for all accounts: a hash for each would take minutes.
func hashPassword(ctx context.Context) (*storepb.Credential, error) {
	hasher, err := sasl.NewHasher(sasl.HasherConfig{})
	if err != nil {
		return nil, err
	}
	hash, err := hasher.Hash(ctx, Password)
	return &storepb.Credential{Id: "password", Kind: "password", Argon2: hash}, err
}

func (n *node) findOrCreateMailbox(account uint64, name string) (uint64, error) {
	v := n.machine.View()
	defer v.Close()
	if mb, err := v.MailboxByName(store.AccountID(account), name); !errors.Is(err, store.ErrNotFound) {
		return mb.GetId(), err
	}
	return n.create(&storepb.Command{Op: &storepb.Command_CreateMailbox{CreateMailbox: &storepb.CreateMailbox{Account: account, Name: name, Subscribe: true}}})
}

// create applies a command at the time of the first message, and returns the id of what it created.
func (n *node) create(c *storepb.Command) (uint64, error) {
	c.TimeUnixMs = lastArrival*1000 - mailAge.Milliseconds()
	results, err := n.apply(c)
	if err != nil {
		return 0, err
	}
	return results[0].Result.Id, nil
}
