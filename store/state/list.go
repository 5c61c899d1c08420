package state

import (
	"cmp"
	"errors"
	"slices"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/storepb"
)

// A mailing list is a group that has a ListMemo. The state does not read the memo's value; package
// queue/lists does. Resolve stops at a list, so every way to it ends in a queue entry that the list
// has to decide about.

// The kinds of a list's memos. They belong to the site, and are deleted with the group.
const (
	ListMemo       = "mailing-list"        // key: the group's address
	ListMemberMemo = "mailing-list-member" // key: the group's address, a zero byte, and the member's id
)

const (
	// MaxListMembers bounds the direct members of a list.
	MaxListMembers = maxAliasTargets
	// maxListAddresses bounds the addresses that a list expands to, with nested groups and aliases.
	maxListAddresses = 3 * MaxListMembers
	// maxGroupBytes keeps a group small enough for a PutAlias.
	maxGroupBytes = MaxCommandBytes * 3 / 4
)

// usesLists reports whether a command needs a node that knows mailing lists.
func usesLists(c *storepb.Command) bool {
	return c.GetQueueFanOut() != nil || c.GetChangeGroup() != nil ||
		slices.ContainsFunc(c.GetChangeMemos().GetChanges(), func(m *storepb.MemoChange) bool { return m.GetKind() == ListMemo })
}

// IsList reports whether a canonical address at a primary domain is that of a mailing list.
func (v *View) IsList(address string) (bool, error) { return isList(v, address) }

func isList(r kv.Reader, address string) (bool, error) {
	if found, err := has(r, memoKey(0, ListMemo, []byte(address))); err != nil || !found {
		return false, err
	}
	a := &storepb.Alias{}
	found, err := loadAlias(r, address, a)
	return found && a.Group, err
}

// addList adds address as a recipient if list is a mailing list.
func (r *resolver) addList(list, address string) (bool, error) {
	if address != list && r.visit(address) {
		return true, nil
	}
	found, err := isList(r.v, list)
	if to := (Recipient{Address: address, Remote: true, List: true}); found && !slices.Contains(r.out, to) {
		r.out, r.group = append(r.out, to), cmp.Or(r.group, address)
	}
	return found, err
}

// ListMembers expands a group as Resolve does, even if it is a mailing list. A list among the
// members is not expanded.
func (v *View) ListMembers(address string) ([]Recipient, error) {
	group, err := v.Alias(address)
	if err != nil {
		return nil, err
	}
	r, err := v.newResolver(maxListAddresses)
	if err != nil {
		return nil, err
	}
	r.seen[address], r.group = true, address
	for _, t := range group.Targets {
		if err := r.resolve(t, ""); err != nil {
			return nil, err
		}
	}
	return r.out, nil
}

// markListEntry hands a new entry to its list, whichever part of the program proposed it.
func (b *batch) markListEntry(e *storepb.QueueEntry) error {
	if !b.hasGuards() || e.ListStage != 0 || store.Queue(e.Queue) != store.QueueRemote {
		return nil
	}
	list, _, _ := store.CutListService(e.Address)
	found, err := isList(b, list)
	if found {
		e.ListStage = uint32(store.ListArrived)
	}
	return err
}

// forgetList deletes the memos of a list, so that a later group of that address does not inherit them.
// A group from LDAP keeps them: a sync that removes and recreates it must not open it to all senders.
func (b *batch) forgetList(group *storepb.Alias) error {
	settings, members := memoKey(0, ListMemo, []byte(group.Address)), memoKey(0, ListMemberMemo, []byte(group.Address+"\x00"))
	if found, err := has(b, settings); err != nil || !found || group.Source != "" {
		return err
	}
	return errors.Join(b.Delete(settings), b.DeleteRange(members, after(members)))
}

// changeGroup adds and removes members. Result.Count is the number of members afterwards.
func (b *batch) changeGroup(op *storepb.ChangeGroup) (*storepb.Result, error) {
	a := &storepb.Alias{}
	if found, err := loadAlias(b, op.Address, a); err != nil || !found || !a.Group {
		return refuse(store.ErrNotFound, "there is no such group"), err
	}
	if slices.ContainsFunc(op.Add, func(t string) bool { return !validAddress(t) }) {
		return refuse(store.ErrInvalid, "a member is not a valid address"), nil
	}
	skip, size := map[string]bool{}, 0
	for _, t := range op.Remove {
		skip[lower15(t)] = true
	}
	all := slices.Concat(a.Targets, op.Add)
	a.Targets = nil
	for _, t := range all {
		if name := lower15(t); !skip[name] {
			skip[name] = true
			a.Targets, size = append(a.Targets, t), size+len(t)
		}
	}
	switch {
	case len(a.Targets) == 0:
		return refuse(store.ErrInvalid, "a group needs at least one member"), nil
	case len(a.Targets) > maxAliasTargets || size > maxGroupBytes:
		return refuse(store.ErrTooLarge, "a group can have at most %d members", maxAliasTargets), nil
	}
	b.applied.Directory = true
	return &storepb.Result{Count: uint64(len(a.Targets))}, b.saveAlias(a)
}
