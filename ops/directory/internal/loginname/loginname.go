package loginname

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// maxBytes bounds a name, so that it fits into a record's key together with the directory's name.
const maxBytes = 320

// Table has the keys NAME NUL DIRECTORY.
var Table = record.Declare[Owner]("ldap-login-name", record.OfSite, record.Transient)

// Owner is the user who has a name. The zero Owner marks a name that several users share.
type Owner struct {
	Account store.AccountID `json:"account,omitempty"`
	Entry   string          `json:"entry,omitempty"`
}

// Canonical returns the form in which a name or an address is looked up, or "" if it cannot be one.
func Canonical(name string) string {
	if address, err := smtp.ParseAddress(name); err == nil {
		return address.Canonical()
	}
	if len(name) > maxBytes || !utf8.ValidString(name) || strings.ContainsFunc(name, unicode.IsControl) {
		return ""
	}
	// Exchange also accepts DOMAIN/name. A sAMAccountName contains neither kind of slash.
	return norm.NFC.String(strings.ToLower(strings.ReplaceAll(name, "/", `\`)))
}

// Account returns the account that has a canonical name. The error is store.ErrNotFound if there is
// none, or if several users have the name, in one directory or in several.
func Account(v *state.View, name string) (found *storepb.Account, _ error) {
	if name == "" || len(name) > maxBytes {
		return nil, store.ErrNotFound
	}
	rows, err := Table.List(v, record.Site, name+"\x00")
	if err != nil {
		return nil, err
	}
	for _, row := range rows {
		if row.Value.Account == 0 {
			return nil, store.ErrNotFound
		}
		a, err := v.Account(row.Value.Account)
		if err != nil && !errors.Is(err, store.ErrNotFound) {
			return nil, err
		}
		source := a.GetSource()
		if row.Key != key(name, source.GetDirectory()) || source.GetEntry() != row.Value.Entry || source.GetState() == admin.DirectoryGone {
			continue
		}
		if found != nil {
			return nil, store.ErrNotFound
		}
		found = a
	}
	if found == nil {
		return nil, store.ErrNotFound
	}
	return found, nil
}

// Changes returns the changes that give a directory the wanted canonical names. Its other names are
// removed unless keep returns true for their owner.
func Changes(v *state.View, directory string, wanted map[string]Owner, keep func(Owner) bool) (changes []record.Change, err error) {
	missing := maps.Clone(wanted)
	err = Table.Each(v, record.Site, "", func(row record.Row[Owner]) bool {
		name, own := strings.CutSuffix(row.Key, key("", directory))
		switch owner, isWanted := wanted[name]; {
		case !own:
		case isWanted && owner == row.Value:
			delete(missing, name)
		case !isWanted && !keep(row.Value):
			changes = append(changes, Table.Delete(record.Site, row.Key))
		}
		return true
	})
	for _, name := range slices.Sorted(maps.Keys(missing)) {
		if name != "" && len(name) <= maxBytes {
			changes = append(changes, Table.Put(record.Site, key(name, directory), missing[name]))
		}
	}
	return changes, err
}

func key(name, directory string) string { return name + "\x00" + directory }
