package authority

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/internal/people/reach"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// checkLeaving refuses to take members out of a group if that lifts a denial of rights which they
// are granted in a mailbox outside the scope. A denial alone refuses nothing, since any user can set one.
func (a *Authority) checkLeaving(ctx context.Context, v *state.View, group string, members []string) error {
	m, err := a.trustMapOf(ctx, v)
	if err != nil || len(members) == 0 {
		return err
	}
	for _, name := range m.withGroups(group) {
		entries, err := m.outsideShares(v, name)
		if denials := slices.DeleteFunc(entries, func(s share) bool { return s.Denied == 0 }); len(denials) > 0 {
			err = m.withoutMembers(group, members).checkDenials(v, members, denials)
		}
		if err != nil {
			return err
		}
	}
	if err := a.checkMoving(ctx, v, reach.Spares, group, members); err != nil {
		return err
	}
	return a.keepProtection(ctx, v, group, members)
}

// withoutMembers returns the map as it would be after some members have left a group.
func (m *trustMap) withoutMembers(group string, members []string) *trustMap {
	after := *m
	after.namedBy = maps.Clone(m.namedBy)
	for _, member := range members {
		member = canonical(member)
		after.namedBy[member] = slices.DeleteFunc(slices.Clone(m.namedBy[member]), func(g string) bool { return g == group })
	}
	return &after
}

// checkDenials refuses if a denial no longer applies to one of the members, and a grant of the denied
// rights does. Grants to anyone do not count, because a new account would get those anyway.
func (m *trustMap) checkDenials(v *state.View, members []string, denials []share) error {
	addresses, err := m.withNestedMembers(v, members)
	if err != nil {
		return err
	}
	for _, denial := range denials {
		acl, err := v.MailboxRights(store.AccountID(denial.owner.Id), store.MailboxID(denial.mailbox.Id))
		if err != nil {
			return err
		}
		for _, address := range addresses {
			names := m.withGroups(address)
			grants := func(e store.MailboxRights) bool { return e.Granted&denial.Denied != 0 && slices.Contains(names, e.Who) }
			if !slices.Contains(names, denial.Who) && slices.ContainsFunc(acl, grants) {
				return i18n.Errorf(store.ErrDenied, "authority.leave-denial", "the members of %s are denied access to a mailbox that you may not read, and removing a member would lift that denial: ask a site administrator", denial.Who)
			}
		}
	}
	return nil
}

// withNestedMembers lists some addresses, and the members of those that are aliases or groups.
func (m *trustMap) withNestedMembers(v *state.View, addresses []string) (all []string, err error) {
	seen := map[string]bool{}
	for todo := slices.Clone(addresses); len(todo) > 0; todo = todo[1:] {
		address := m.inPrimaryDomain(canonical(todo[0]))
		if seen[address] {
			continue
		}
		alias, err := v.Alias(address)
		if err != nil && !errors.Is(err, store.ErrNotFound) {
			return nil, err
		}
		seen[address], all, todo = true, append(all, address), append(todo, alias.GetTargets()...)
	}
	return all, nil
}
