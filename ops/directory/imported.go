package directory

import (
	"context"
	"crypto/rand"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/protocol/sasl"
	"github.com/quorumail/quorumail/store/storepb"
)

// CheckAddress returns the form in which an account or an alias would have an address. store.ErrInvalid.
func (d *Directory) CheckAddress(address string) (string, error) {
	a, err := d.accountAddress(address)
	return a.Canonical(), err
}

// CheckPassword says why a person may not choose a password. store.ErrInvalid.
func (d *Directory) CheckPassword(password string) error { return d.newPassword(password) }

// CheckDescription returns the form in which an alias would have a description. store.ErrInvalid.
func CheckDescription(s string) (string, error) { return text("description", s) }

// Preview returns an account as the change would leave it. store.ErrInvalid.
func (c AccountChange) Preview(a *storepb.Account) (*storepb.Account, error) {
	a = proto.CloneOf(a)
	return a, c.apply(a)
}

// ImportAccount makes an account whose password is known by a hash of package foreign. store.ErrExists; store.ErrNotFound when the domain is not of
// this site; store.ErrUnavailable also while a node may run that cannot check such a hash. The label stays with the credential until the hash is replaced.
func (d *Directory) ImportAccount(ctx context.Context, address, hash, label string, c AccountChange) error {
	address, err := d.CheckAddress(address)
	if err != nil {
		return err
	}
	record, err := c.Preview(&storepb.Account{Address: address})
	if err != nil {
		return err
	}
	cred := &storepb.Credential{Id: passwordID, Kind: kindPassword, Argon2: hash, Label: label, Stamp: rand.Text(), CreatedUnixMs: d.cfg.Now().UnixMilli()}
	if keys, ok := sasl.ImportedSCRAM(hash); ok {
		cred.Scram = keys.String()
	}
	_, err = d.propose(ctx, "create account "+address, func(cmd *storepb.Command) {
		cmd.Op = &storepb.Command_PutAccount{PutAccount: &storepb.PutAccount{Account: record, Create: true, Credentials: []*storepb.Credential{cred}}}
	})
	return err
}

// OwnHash is the stored form of the account's own password among its credentials; "": it has none.
func OwnHash(credentials []*storepb.Credential) string {
	return (&login{credentials: credentials}).credential(passwordID).GetArgon2()
}

// Strengthen replaces the imported hash of an account by ours, as a login does. It does nothing if the hash is ours already, or of another password.
func (d *Directory) Strengthen(ctx context.Context, address, password string) error {
	l, err := d.lookUp(ctx, address)
	if err != nil || l == nil || !sasl.IsImported(OwnHash(l.credentials)) {
		return err
	}
	if ok, err := d.secrets.hasher.Verify(ctx, OwnHash(l.credentials), password); err != nil || !ok {
		return err
	}
	return d.replaceHash(ctx, l.account, l.credential(passwordID), password)
}

// replaceHash ends no session, and gives way to a password that was set in the meantime.
func (d *Directory) replaceHash(ctx context.Context, a *storepb.Account, old *storepb.Credential, password string) error {
	kept, err := d.kept(a.GetId(), passwordID)
	if err != nil {
		return fmt.Errorf("read the passwords of %s: %w", a.GetAddress(), err)
	}
	cred, err := d.secrets.credential(ctx, password, d.cfg.Now(), kept)
	if err != nil {
		return err
	}
	cred.Stamp, cred.CreatedUnixMs, cred.MustChange = old.GetStamp(), old.GetCreatedUnixMs(), old.GetMustChange()
	return d.putRehashed(ctx, a, cred)
}
