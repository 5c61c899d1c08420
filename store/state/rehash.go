package state

import (
	"slices"
	"strings"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// rehash stores the same password in another form. Whoever logged in with it stays logged in, and a password that was set since has another stamp
// and is left alone.
func (b *batch) rehash(account uint64, c *storepb.Credential) (*storepb.Result, error) {
	old := &storepb.Credential{}
	if _, err := load(b, key(tabCredential, account, c.Id), old); err != nil {
		return nil, err
	}
	// A credential without a stamp is identified by its salted hash, so only its verifiers can change.
	sameHash := b.hasGuards() && old.Argon2 != "" && old.Argon2 == c.Argon2
	if old.Stamp != c.Stamp || old.Stamp == "" && !sameHash {
		return refuse(store.ErrConflict, "the password changed in the meantime"), nil
	}
	b.applied.Credentials = append(b.applied.Credentials, store.AccountID(account))
	return &storepb.Result{}, b.save(key(tabCredential, account, c.Id), c)
}

// hasImportedHash tells whether a command brings or replaces a hash that programs before version 8 cannot check.
func hasImportedHash(c *storepb.Command) bool {
	stamped := func(c *storepb.Credential) bool { return c.GetStamp() != "" }
	put := c.GetPutCredential()
	return put.GetRehash() || stamped(put.GetCredential()) || slices.ContainsFunc(c.GetPutAccount().GetCredentials(), stamped)
}

// hasAddedVerifiers reports whether a command stores several SCRAM verifiers in one credential, or
// rehashes a credential without a stamp. Both need store.FormatGuards.
func hasAddedVerifiers(c *storepb.Command) bool {
	several := func(c *storepb.Credential) bool { return strings.Contains(c.GetScram(), " ") }
	put := c.GetPutCredential()
	return put.GetRehash() && put.GetCredential().GetStamp() == "" || several(put.GetCredential()) ||
		slices.ContainsFunc(c.GetPutAccount().GetCredentials(), several)
}

// hasTemporaryPassword reports whether a command stores a password that must be changed at the next
// login. Older nodes would accept it like any other.
func hasTemporaryPassword(c *storepb.Command) bool {
	return c.GetPutCredential().GetCredential().GetMustChange() ||
		slices.ContainsFunc(c.GetPutAccount().GetCredentials(), (*storepb.Credential).GetMustChange)
}
