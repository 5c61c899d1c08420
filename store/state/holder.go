package state

import (
	"errors"
	"fmt"
	"strings"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/storepb"
)

// holder is who an address stands for.
type holder struct {
	account uint64 // the one account that it leads to; 0: none, or several
	name    string // else the group, the alias or "@" and the domain; "": the address is not local
	byAlias bool
}

func (h holder) pool(kind string) string {
	switch {
	case h.account != 0:
		return accountPool(kind, h.account)
	case h.name != "":
		return kind + h.name
	}
	return ""
}

// maxAliasHops bounds the chain of aliases that holderOf follows.
const maxAliasHops = 10

// holderOf follows an address as View.Resolve does, but only as long as it leads to one target. Its
// work is small even for a large group, and a sender cannot invent holders by varying the address.
func holderOf(r kv.Reader, address string) (h holder, err error) {
	if !strings.Contains(address, "@") {
		return holder{name: "@"}, nil // postmaster
	}
	for range maxAliasHops {
		d := &storepb.Domain{}
		if found, err := load(r, key(tabDomain, domainOf(address)), d); err != nil || !found {
			return h, err
		}
		if d.AliasOf != "" {
			address = atDomain(address, d.AliasOf)
			continue
		}
		account, alias, err := exactOrBase(r, lower15(address))
		if err != nil || account != 0 {
			return holder{account: account, byAlias: h.byAlias}, err
		}
		old, err := unknownGoesToOldServer(r, lower15(address))
		switch {
		case err != nil:
			return h, err
		case alias == nil && (d.CatchAll == "" || old):
			return holder{name: "@" + d.Name}, nil
		case alias == nil:
			h, address = holder{name: "@" + d.Name, byAlias: true}, d.CatchAll
		case alias.Group || len(alias.Targets) != 1:
			return holder{name: alias.Address}, nil
		default:
			h, address = holder{name: alias.Address, byAlias: true}, alias.Targets[0]
		}
	}
	return h, nil
}

// exactOrBase finds the account or alias that has an address, or has it without its "+detail".
func exactOrBase(r kv.Reader, address string) (account uint64, alias *storepb.Alias, err error) {
	separator, err := r.Get(key(tabSetting, store.SettingPlusSeparator))
	if errors.Is(err, kv.ErrNotFound) {
		separator, err = []byte("+"), nil
	}
	if err != nil {
		return 0, nil, err
	}
	names, at := []string{address}, strings.LastIndexByte(address, '@')
	if base, _, cut := strings.Cut(address[:max(at, 0)], string(separator)); cut && base != "" {
		names = append(names, base+address[at:])
	}
	for _, name := range names {
		switch raw, err := r.Get(key(tabAddress, name)); {
		case errors.Is(err, kv.ErrNotFound):
		case err != nil:
			return 0, nil, fmt.Errorf("find %s: %w", name, err)
		case raw[0] == 'a':
			return lastNumber(raw), nil, nil
		default:
			alias = &storepb.Alias{}
			return 0, alias, unmarshal(raw[1:], alias)
		}
	}
	return 0, nil, nil
}
