package directory

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
	"github.com/quorumail/quorumail/protocol/srs"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// Resolve lists who gets an address's mail, aliases, groups, catch-all and plus-addressing followed: mailboxes here, and addresses elsewhere to
// which an alias, a group or a catch-all passes it on (Recipient.Remote). A return address (ReturnAddress) leads to the sender for whom it was made.
// store.ErrNotFound: the domain is of this site and nobody does; smtpd.ErrNotLocal: the domain is not of this site; store.ErrUnavailable: the domain is
// suspended, so that senders keep the mail for a while.
//
// A refusal is for ever, and what a catch-all takes is gone for its owner, so an address that this node's copy does not know exactly is looked
// up again behind a read barrier: it may have been made at another node a moment ago.
func (d *Directory) Resolve(ctx context.Context, address smtp.Address) ([]state.Recipient, error) {
	x, err := d.Expand(ctx, address, nil)
	return x.To, err
}

// Expand implements smtpd.Expander.
func (d *Directory) Expand(ctx context.Context, address smtp.Address, groups state.Groups) (state.Expansion, error) {
	known := false
	x, err := d.resolve(func(f func(*state.View) error) error {
		return d.local(func(v *state.View) error {
			err := f(v)
			known = err == nil && (groups[address.Canonical()] != nil || exactly(v, address))
			return err
		})
	}, address, groups)
	known = known && err == nil
	if known || err != nil && !errors.Is(err, store.ErrNotFound) && !errors.Is(err, smtpd.ErrNotLocal) {
		return x, err
	}
	return d.resolve(func(f func(*state.View) error) error { return d.read(ctx, f) }, address, groups)
}

// notLocal is the error for a domain that is not of this site.
func notLocal(v *state.View) error {
	domains, err := v.Domains()
	switch {
	case err != nil:
		return err
	case len(domains) == 0:
		return smtpd.ErrNoDomains
	}
	return smtpd.ErrNotLocal
}

// exactly reports whether the address itself is an account's or an alias's.
func exactly(v *state.View, address smtp.Address) bool {
	name, err := v.PrimaryAddress(address.Canonical())
	if err == nil {
		_, err = v.AccountByAddress(name)
	}
	if errors.Is(err, store.ErrNotFound) {
		_, err = v.Alias(name)
	}
	return err == nil
}

func (d *Directory) resolve(read func(func(*state.View) error) error, address smtp.Address, groups state.Groups) (state.Expansion, error) {
	var x state.Expansion
	err := read(func(v *state.View) error {
		suspended, err := v.IsDomainSuspended(address.Domain)
		switch {
		case errors.Is(err, store.ErrNotFound):
			return fmt.Errorf("resolve %s: %w", address, notLocal(v))
		case err != nil:
			return err
		case suspended:
			return store.Errorf(store.ErrUnavailable, "resolve %s: the domain is suspended", address)
		}
		if srs.Is(address) && !exactly(v, address) { // before a catch-all takes it
			x.To, err = d.returned(v, address)
			// The old server of a split domain has return addresses of its own.
			if split, _ := v.HasSplitDelivery(address.Domain); split && errors.Is(err, smtpd.ErrReturnForged) {
				x, err = v.Expand(address.Canonical(), groups)
			}
			return err
		}
		x, err = v.Expand(address.Canonical(), groups)
		if errors.Is(err, store.ErrNotFound) && isPostmaster(address) {
			x.To, err = d.PostmasterIn(v) // RFC 5321 §4.5.1: every domain has one
		}
		return err
	})
	if err == nil && len(x.To) == 0 {
		err = store.Errorf(store.ErrNotFound, "resolve %s: the address has no recipients", address)
	}
	return x, err
}

func isPostmaster(a smtp.Address) bool { return strings.EqualFold(a.Local, "postmaster") }
