package directory

import (
	"context"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/delegation"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// sendAsList reads what an account may send as, as an administrator writes it: addresses, and "@domain" for all of a domain.
func sendAsList(list []string) ([]string, error) {
	if len(list) > MaxSendAs {
		return nil, i18n.Errorf(store.ErrInvalid, "directory.send-as-limit",
			"too many send-as addresses: %d, the limit is %d", len(list), MaxSendAs)
	}
	var read []string
	for _, s := range list {
		if domain, ok := strings.CutPrefix(strings.TrimSpace(s), "@"); ok {
			name, err := canonicalDomain(domain)
			if err != nil {
				return nil, err
			}
			read = append(read, "@"+name)
			continue
		}
		a, err := canonical(s)
		if err != nil {
			return nil, err
		}
		read = append(read, a.Canonical())
	}
	slices.Sort(read)
	return slices.Compact(read), nil
}

// MaySendAs says whether an account may name an address as its sender: its own, one that leads to it by aliases or a group, those made
// of these with plus-addressing, and those that an administrator has allowed; each also at an alias domain. A catch-all gives nobody an address.
func (d *Directory) MaySendAs(ctx context.Context, id store.AccountID, address smtp.Address) (bool, error) {
	ok, err := d.maySendAs(d.local, id, address)
	if ok || err != nil {
		return ok, err
	}
	return d.maySendAs(func(f func(*state.View) error) error { return d.read(ctx, f) }, id, address) // as in Resolve
}

func (d *Directory) maySendAs(read func(func(*state.View) error) error, id store.AccountID, address smtp.Address) (bool, error) {
	ok := false
	err := read(func(v *state.View) error {
		a, err := v.Account(id)
		if err != nil {
			return store.IgnoreNotFound(err)
		}
		if ok, err = d.hasSender(v, a, address); ok || err != nil {
			return err
		}
		primary := address
		if primary.Domain, err = v.PrimaryDomain(address.Domain); err == nil && primary.Domain != address.Domain {
			ok, err = d.hasSender(v, a, primary)
		}
		return err
	})
	return ok, err
}

func (d *Directory) hasSender(v *state.View, a *storepb.Account, address smtp.Address) (bool, error) {
	whole, own := address.Canonical(), d.base(address).Canonical()
	for _, allowed := range append(a.GetMaySendAs(), a.GetAddress()) {
		if allowed == whole || allowed == own || allowed == "@"+address.Domain {
			return true, nil
		}
	}
	if grant, err := delegation.Find(v, store.AccountID(a.GetId()), whole); err != nil || grant.Mode == delegation.As {
		return err == nil, err
	}
	if _, err := v.Alias(own); err != nil {
		if _, err = v.Alias(whole); err != nil {
			return false, store.IgnoreNotFound(err)
		}
	}
	list, err := v.Resolve(whole)
	return slices.ContainsFunc(list, func(r state.Recipient) bool { return d.isAccount(r, a) }), store.IgnoreNotFound(err)
}

// isAccount reports whether a recipient stands for an account. A remote one does only if split
// delivery still relays that account's mail to the old server.
func (d *Directory) isAccount(r state.Recipient, a *storepb.Account) bool {
	if !r.Remote {
		return r.Account == store.AccountID(a.GetId())
	}
	to, err := smtp.ParseAddress(r.Address)
	return err == nil && (r.Address == a.GetAddress() || r.Detail != "" && d.base(to).Canonical() == a.GetAddress())
}
