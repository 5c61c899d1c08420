package oidc

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"

	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// match is the account that an identity may log in to.
type match struct {
	account  *storepb.Account // nil: it has to be created
	binding  record.Row[Binding]
	entry    record.Row[store.AccountID] // of subjectIndex
	bound    bool                        // false: this is the first login
	suspects []formerRow                 // who the identity may be, at the first login
}

// resolve returns the bound account of an identity. At the first login it creates the binding, and
// the account if necessary. Each step reads the state again, so concurrent first logins agree.
func (s *Service) resolve(ctx context.Context, p *Provider, id identity) (m match, err error) {
	find := func(v *state.View) (err error) {
		if id.address != "" { // it may be at an alias domain
			id.address, err = v.PrimaryAddress(id.address)
		}
		if err == nil {
			m, err = s.find(v, p, id)
		}
		return err
	}
	const maxSteps = 5 // create, bind and read, and two conflicts
	created := false
	for range maxSteps {
		if err := s.read(ctx, find); err != nil || m.bound {
			return m, err
		}
		if !created {
			if err := s.refuseFormerUser(ctx, p, id, m); err != nil {
				return match{}, err
			}
		}
		if m.account == nil {
			err = s.cfg.Accounts.Create(ctx, p, id.address, id.name)
			created = err == nil
		} else {
			err = s.cfg.Accounts.Bind(ctx, p, m.account, id.subject, func() error { return s.bind(ctx, p, id, m) })
		}
		if err != nil && !errors.Is(err, store.ErrConflict) {
			return match{}, err
		}
	}
	return match{}, store.Errorf(store.ErrUnavailable, "bind %s: the account keeps changing", id.address)
}

func (s *Service) bind(ctx context.Context, p *Provider, id identity, m match) error {
	b := Binding{ID: rand.Text(), Provider: p.ID, Subject: id.subject, Created: s.cfg.Now()}
	changes := append(admit(m.suspects, m.account), Bindings.Put(idOf(m.account), "", b).IfRevision(m.binding.Revision),
		subjectIndex.Put(record.Site, subjectKey(p.ID, id.subject), idOf(m.account)).IfRevision(m.entry.Revision))
	_, err := record.Commit(store.Essential(ctx), s.cfg.Store, changes...)
	return err
}

// find looks for the account by subject, and then by address.
func (s *Service) find(v *state.View, p *Provider, id identity) (m match, err error) {
	if m, err = findBySubject(v, p, id.subject); err == nil && !m.bound {
		m.account, m.binding, err = findByAddress(v, p, id)
	}
	if err == nil && !m.binding.Exists() {
		m.suspects, err = suspects(v, p, id)
	}
	switch {
	case err != nil || m.account == nil:
		return m, err
	case !slices.Contains(p.Domains, smtp.DomainOf(m.account.Address)):
		return m, fmt.Errorf("%s: %w", m.account.Address, ErrNoAccount)
	case m.binding.Value.Blocked:
		return m, fmt.Errorf("%s: %w", m.account.Address, ErrBound)
	}
	return m, s.mayLogIn(v, p, m.account)
}

func findBySubject(v *state.View, p *Provider, subject string) (m match, err error) {
	if m.entry, err = subjectIndex.Get(v, record.Site, subjectKey(p.ID, subject)); err != nil || !m.entry.Exists() {
		return m, err
	}
	if m.account, err = v.Account(m.entry.Value); err != nil {
		return m, store.IgnoreNotFound(err)
	}
	m.binding, err = Bindings.Get(v, m.entry.Value, "")
	m.bound = m.binding.Value.Provider == p.ID && m.binding.Value.Subject == subject
	return m, err
}

// findByAddress returns no account and no error if the provider may create the account.
func findByAddress(v *state.View, p *Provider, id identity) (_ *storepb.Account, b record.Row[Binding], _ error) {
	if id.address == "" {
		return nil, b, fmt.Errorf("subject %q: %w", id.subject, ErrUnverified)
	}
	noAccount := fmt.Errorf("%s: %w", id.address, ErrNoAccount)
	if !slices.Contains(p.Domains, smtp.DomainOf(id.address)) {
		return nil, b, noAccount
	}
	a, err := v.AccountByAddress(id.address)
	if errors.Is(err, store.ErrNotFound) {
		if _, err := v.Alias(id.address); !p.CreateAccounts || !errors.Is(err, store.ErrNotFound) {
			return nil, b, cmp.Or(store.IgnoreNotFound(err), noAccount)
		}
		return nil, b, nil
	} else if err != nil {
		return nil, b, err
	}
	// The subject is the same if only the index entry is missing, after a removed account was restored.
	b, err = Bindings.Get(v, idOf(a), "")
	if err == nil && b.Exists() && (b.Value.Provider != p.ID || b.Value.Subject != id.subject) {
		err = fmt.Errorf("%s: %w", id.address, ErrBound)
	}
	return a, b, err
}
