package directory

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/protocol/web/oidc"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/calstore"
	"github.com/quorumail/quorumail/store/scope"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// DomainChange is what a domain shall be. Nil leaves a field as it is.
type DomainChange struct {
	CatchAll  *string // the address, here or elsewhere, that gets mail for unknown recipients; "": none
	Suspended *bool   // refuse its mail for now
	AliasOf   string  // only at creation: the primary domain, whose addresses also work at this one
}

// DomainInfo is a domain as it stands.
type DomainInfo struct {
	Name      string
	CatchAll  string
	Suspended bool
	Accounts  int
	AliasOf   string

	Quota          admin.DomainQuota
	UsedBytes      int64 // 0 without a Quota
	AllocatedBytes int64
}

// CreateDomain begins to take a domain's mail. store.ErrExists, store.ErrInvalid.
func (d *Directory) CreateDomain(ctx context.Context, name string, c DomainChange) error {
	return d.putDomain(ctx, name, c, true)
}

// SetDomain changes a domain. store.ErrNotFound, store.ErrInvalid.
func (d *Directory) SetDomain(ctx context.Context, name string, c DomainChange) error {
	return d.putDomain(ctx, name, c, false)
}

func (d *Directory) putDomain(ctx context.Context, name string, c DomainChange, create bool) error {
	name, err := canonicalDomain(name)
	if err != nil {
		return err
	}
	d.change.Lock()
	defer d.change.Unlock()
	record := &storepb.Domain{Name: name, CreatedUnixMs: d.cfg.Now().UnixMilli()}
	err = d.read(ctx, func(v *state.View) error {
		old, err := v.Domain(name)
		switch {
		case create && err == nil:
			return i18n.Errorf(store.ErrExists, "directory.domain-exists", "domain %s already exists", name)
		case create && errors.Is(err, store.ErrNotFound):
			return nil
		case err != nil:
			return ifNotFound(err, noSuchDomain(name))
		}
		record = old
		return nil
	})
	if err == nil && create {
		err = cmp.Or(d.cfg.Tables.Forget(ctx, d.cfg.Store, scope.Domain(name)), calstore.RevokeAll(ctx, d.cfg.Store, calstore.Grantee{Domain: name}))
	}
	if err != nil {
		return err
	}
	if err := setAliasOf(record, c.AliasOf, create); err != nil {
		return err
	}
	if c.Suspended != nil {
		record.Suspended = *c.Suspended
	}
	if c.CatchAll != nil {
		if record.CatchAll, err = d.catchAll(ctx, *c.CatchAll); err != nil {
			return err
		}
	}
	_, err = d.propose(ctx, "save domain "+name, func(cmd *storepb.Command) {
		cmd.Op = &storepb.Command_PutDomain{PutDomain: &storepb.PutDomain{Domain: record, Create: create}}
	})
	return err
}

func setAliasOf(record *storepb.Domain, primary string, create bool) error {
	if primary == "" {
		return nil
	}
	primary, err := canonicalDomain(primary)
	switch {
	case err != nil:
		return err
	case primary == record.Name:
		return i18n.Errorf(store.ErrInvalid, "directory.domain-self-alias", "domain %s cannot be an alias of itself", primary)
	case !create && primary != record.AliasOf:
		return i18n.Errorf(store.ErrInvalid, "directory.domain-alias-fixed", "a domain can become an alias only when it is added: remove %s and add it again", record.Name)
	}
	record.AliasOf = primary
	return nil
}

// catchAll checks that mail to the address would arrive, here or elsewhere.
func (d *Directory) catchAll(ctx context.Context, address string) (string, error) {
	if address == "" {
		return "", nil
	}
	a, err := canonical(address)
	if err != nil {
		return "", err
	}
	stored, err := d.delivers(ctx, a)
	if err != nil {
		return "", fmt.Errorf("catch-all: %w", err)
	}
	return stored, nil
}

// delivers checks that an address is an account's, an alias or a group, or one of another system to which mail may go. It returns the address as it
// is kept: another system's with its letter case, which may matter there (RFC 5321 §2.4).
// An address at an alias domain is kept in its primary domain, so that it follows a rename or removal of its account.
func (d *Directory) delivers(ctx context.Context, a smtp.Address) (string, error) {
	return d.deliversIn(ctx, func(f func(*state.View) error) error { return d.read(ctx, f) }, a)
}

func (d *Directory) deliversIn(ctx context.Context, read func(func(*state.View) error) error, a smtp.Address) (string, error) {
	err := read(func(v *state.View) (err error) {
		if a.Domain, err = v.PrimaryDomain(a.Domain); err != nil {
			return err
		}
		if _, err := v.Domain(a.Domain); err != nil {
			if errors.Is(err, store.ErrNotFound) {
				err = errElsewhere
			}
			return err
		}
		_, err = v.AccountByAddress(d.base(a).Canonical())
		if errors.Is(err, store.ErrNotFound) {
			_, err = v.Alias(a.Canonical())
		}
		if errors.Is(err, store.ErrNotFound) {
			if split, err := v.HasSplitDelivery(a.Domain); err != nil || split {
				return err // it is on the old server
			}
			return i18n.Errorf(store.ErrInvalid, "directory.unknown-target", "%s is not an existing account, alias or group", a)
		}
		return err
	})
	if !errors.Is(err, errElsewhere) {
		return a.Canonical(), err
	}
	if err := d.Elsewhere(ctx, a); err != nil && !errors.Is(err, store.ErrUnavailable) { // what is not known now is known when mail comes
		return "", i18n.Errorf(store.ErrInvalid, "directory.target-blocked",
			"mail to %s is not allowed (see: quorumail route list): %w", a, err)
	}
	return a.String(), nil
}

// errElsewhere: the domain is not of this site.
var errElsewhere = errors.New("the domain is not local")

// RemoveDomain ends the taking of a domain's mail. store.ErrConflict while it has accounts, aliases or alias domains.
func (d *Directory) RemoveDomain(ctx context.Context, name string) error {
	name, err := canonicalDomain(name)
	if err != nil {
		return err
	}
	if err := d.read(ctx, func(v *state.View) error { return oidc.CheckDomainUnused(v, name) }); err != nil {
		return err
	}
	_, err = d.propose(ctx, "remove domain "+name, func(cmd *storepb.Command) {
		cmd.Op = &storepb.Command_RemoveDomain{RemoveDomain: &storepb.RemoveDomain{Name: name}}
	})
	if err == nil {
		d.forget(ctx, scope.Domain(name))
	}
	return err
}

// forget deletes the records of a removed domain or group. The removal has succeeded even if that fails.
func (d *Directory) forget(ctx context.Context, owner scope.Scope) {
	if err := d.cfg.Tables.Forget(ctx, d.cfg.Store, owner); err != nil {
		d.cfg.Logger.Warn("failed to delete the settings of a removed domain or group; a new one with its name will not inherit them", "owner", owner, "err", err)
	}
}

// AliasDomains maps each alias domain to its primary domain.
func (d *Directory) AliasDomains(ctx context.Context) (aliases map[string]string, err error) {
	err = d.read(ctx, func(v *state.View) (err error) {
		aliases, err = v.AliasDomains()
		return err
	})
	return aliases, err
}

// Domains lists the domains by name.
func (d *Directory) Domains(ctx context.Context) ([]DomainInfo, error) {
	var list []DomainInfo
	err := d.read(ctx, func(v *state.View) error {
		domains, err := v.Domains()
		if err != nil {
			return err
		}
		for _, r := range domains {
			list = append(list, DomainInfo{Name: r.GetName(), CatchAll: r.GetCatchAll(), Suspended: r.GetSuspended(), AliasOf: r.GetAliasOf(), Quota: adminQuota(r.GetQuota())})
		}
		return addDomainUse(v, list)
	})
	return list, err
}

// Domain shows one domain. store.ErrNotFound.
func (d *Directory) Domain(ctx context.Context, name string) (DomainInfo, error) {
	name, err := canonicalDomain(name)
	if err != nil {
		return DomainInfo{}, err
	}
	list, err := d.Domains(ctx)
	if err != nil {
		return DomainInfo{}, err
	}
	for _, info := range list {
		if info.Name == name {
			return info, nil
		}
	}
	return DomainInfo{}, noSuchDomain(name).Err(store.ErrNotFound)
}
