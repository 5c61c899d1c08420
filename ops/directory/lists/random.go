package lists

import (
	"slices"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/directory/listfile"
	"github.com/quorumail/quorumail/protocol/sasl"
	"github.com/quorumail/quorumail/store"
)

// randomPasswords is the administrator's file of them. It only ever grows.
type randomPasswords struct {
	entries   []listfile.Account
	byAddress map[string]string
	needed    bool // by a preview
}

// readRandomPasswords refuses any other file, for it is going to be written anew.
func readRandomPasswords(raw []byte) (*randomPasswords, error) {
	r := &randomPasswords{byAddress: map[string]string{}}
	if len(raw) == 0 {
		return r, nil
	}
	list, err := listfile.ReadAccounts(raw, "")
	edited := func(a listfile.Account) bool { return a.Err != nil || !sasl.LooksRandom(a.Password) }
	if err != nil || list.Format != "csv" || len(list.Columns) != 2 || len(list.Ignored) > 0 || slices.ContainsFunc(list.Entries, edited) {
		return nil, store.Errorf(store.ErrInvalid, "the file of random passwords was not written by an import, or was edited: choose another file (--passwords)")
	}
	r.entries = list.Entries
	for _, a := range r.entries {
		r.byAddress[a.Address] = a.Password
	}
	return r, nil
}

// of is the password of a new account. Only a preview makes one.
func (r *randomPasswords) of(address string, preview bool) (string, error) {
	r.needed = preview
	if password, ok := r.byAddress[address]; ok {
		return password, nil
	}
	if !preview {
		return "", because("password", i18n.Errorf(nil, "lists.no-password",
			"the account has no password, and the random passwords from the preview were not provided"))
	}
	a := listfile.Account{Entry: listfile.Entry{Address: address}, Password: sasl.NewPassword()}
	r.entries = append(r.entries, a)
	return a.Password, nil
}

// file is nil unless a preview has given somebody a random password.
func (r *randomPasswords) file(separator string) ([]byte, error) {
	s, err := listfile.ParseSeparator(separator)
	if err != nil || !r.needed {
		return nil, err
	}
	return []byte(listfile.WritePasswords(r.entries, s)), nil
}
