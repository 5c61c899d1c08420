package listadmin

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/queue/lists"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

func (s *Service) list(ctx context.Context, _ admin.Empty) ([]admin.MailingList, error) {
	shown := []admin.MailingList{}
	err := s.read(ctx, func(v *state.View) error {
		all, err := lists.All(v)
		for _, l := range all {
			if admin.CallerOf(ctx).Manages(l.Address) {
				described, failure := describe(v, l)
				shown, err = append(shown, described), errors.Join(err, failure)
			}
		}
		return err
	})
	return shown, err
}

func (s *Service) show(ctx context.Context, r admin.MailingListRequest) (shown admin.MailingList, err error) {
	if shown, err = s.summary(ctx, r.Address); err != nil {
		return shown, err
	}
	v := s.Store.View()
	defer v.Close()
	caller := admin.CallerOf(ctx)
	shown.Members, err = membersOf(v, shown.Address, caller.Manages)
	return shown, err
}

func (s *Service) summary(ctx context.Context, address string) (shown admin.MailingList, err error) {
	err = s.read(ctx, func(v *state.View) error {
		l, err := listIn(v, address)
		if err == nil {
			shown, err = describe(v, l)
		}
		return err
	})
	return shown, err
}

func describe(v *state.View, l lists.List) (admin.MailingList, error) {
	group, groupErr := v.Alias(l.Address)
	owners, ownersErr := addressesOf(v, l.Owners)
	senders, err := addressesOf(v, l.SenderAccounts)
	shown := admin.MailingList{Address: l.Address, Name: l.Name, Posters: string(l.Posters), Moderation: string(l.Moderation), Owners: owners,
		Senders: append(senders, l.SenderAddresses...), OwnersAddExternal: l.OwnersAddExternal, BounceLimit: l.BounceLimit,
		Directory: group.GetSource(), DirectMembers: len(group.GetTargets())}
	if err = errors.Join(groupErr, ownersErr, err); err == nil && l.Archive {
		shown.Archive, err = archiveOf(v, l)
	}
	return shown, err
}

// addressesOf leaves out removed accounts.
func addressesOf(v *state.View, ids []store.AccountID) ([]string, error) {
	addresses := []string{}
	for _, id := range ids {
		if a, err := v.Account(id); err == nil {
			addresses = append(addresses, a.Address)
		} else if !errors.Is(err, store.ErrNotFound) {
			return nil, err
		}
	}
	return addresses, nil
}

// membersOf returns a list's recipients and nested groups by address. If a nested group is not
// visible, its members are not the reader's to know, and only visible indirect members are returned.
func membersOf(v *state.View, list string, visible func(address string) bool) ([]admin.MailingListMember, error) {
	group, groupErr := v.Alias(list)
	members, err := lists.MembersOf(v, list)
	if err = errors.Join(groupErr, err); err != nil {
		return nil, err
	}
	rows := map[string]admin.MailingListMember{}
	for _, m := range members {
		rows[strings.ToLower(m.Address)] = admin.MailingListMember{Address: m.Address, Status: string(m.Status), Bounces: m.Bounces, LastBounce: m.LastBounce}
	}
	var shown []admin.MailingListMember
	indirect := maps.Clone(rows)
	for _, target := range group.Targets {
		key := strings.ToLower(target)
		if _, found := rows[key]; !found {
			key = strings.ToLower(lists.MemberAddress(v, target))
		}
		row := rows[key]
		row.Address, row.Status, row.Direct = target, cmp.Or(row.Status, "group"), true
		shown = append(shown, row)
		delete(indirect, key)
	}
	shown = slices.AppendSeq(shown, maps.Values(indirect))
	slices.SortFunc(shown, func(a, b admin.MailingListMember) int { return cmp.Compare(a.Address, b.Address) })
	if slices.ContainsFunc(shown, func(m admin.MailingListMember) bool { return m.Status == "group" && !visible(m.Address) }) {
		shown = slices.DeleteFunc(shown, func(m admin.MailingListMember) bool { return !m.Direct && !visible(m.Address) })
	}
	return shown, nil
}

func (s *Service) members(ctx context.Context, r admin.MailingListMembersRequest) (none admin.MailingList, err error) {
	l, err := s.find(ctx, r.Address)
	if err == nil {
		err = s.changeMembers(ctx, l, r)
	}
	if err == nil {
		err = s.noteAdded(ctx, l, 0, r.Add)
	}
	if err != nil {
		return none, err
	}
	return s.summary(ctx, l.Address)
}

// noteAdded is lists.NoteAdded for addresses as a user has typed them.
func (s *Service) noteAdded(ctx context.Context, l lists.List, by store.AccountID, typed []string) (err error) {
	addresses := make([]string, len(typed))
	for i, text := range typed {
		if addresses[i], err = canonical(text); err != nil {
			return err
		}
	}
	return lists.NoteAdded(ctx, s.Store, l.Address, by, time.Now(), addresses)
}

func (s *Service) changeMembers(ctx context.Context, l lists.List, r admin.MailingListMembersRequest) error {
	if len(r.Add)+len(r.Remove) > 0 {
		if err := s.Directory.ChangeListMembers(ctx, l.Address, r.Add, r.Remove); err != nil {
			return err
		}
	}
	return lists.SetStatus(ctx, s.Store, l.Address, lists.Subscribed, r.Resume...)
}
