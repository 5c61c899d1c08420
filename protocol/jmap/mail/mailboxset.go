package mail

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/mailindex"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/replica"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

type mailboxSetArgs struct {
	jmap.SetArgs
	OnDestroyRemoveEmails bool
}

// setMailboxes is RFC 8621 §2.5.
func (a *account) setMailboxes(ctx context.Context, args *mailboxSetArgs) (*jmap.SetResult, error) {
	s, err := a.begin(args.IfInState, a.mailboxState(), &storepb.Unchanged{Last: new(a.Journal.Last)})
	if err != nil {
		return nil, err
	}
	// One change may have to wait for another: a child for its parent, a name or a role until it is free. So what was refused is tried again as long as
	// something else succeeds, for as many rounds as a tree can be deep.
	r := &s.result
	for round, done := 0, -1; round <= state.MaxNameDepth && done < len(r.Created)+len(r.Updated)+len(r.Destroyed); round++ {
		done, r.NotCreated, r.NotUpdated, r.NotDestroyed = len(r.Created)+len(r.Updated)+len(r.Destroyed), nil, nil, nil
		if err := s.tryMailboxes(ctx, args); err != nil {
			return nil, err
		}
	}
	s.finishMailboxes()
	return r, nil
}

// finishMailboxes is finishEmails for mailboxes.
func (s *setter) finishMailboxes() {
	s.result.NewState = s.mailboxState()
	own := s.reported()
	changes, err := s.changedMailboxes(s.result.OldState, s.Journal.Last)
	if err != nil || slices.ContainsFunc(changes, func(c mailindex.MailboxChange) bool { return own[c.ID.String()] == nil }) {
		s.result.OldState = ""
	}
}

// tryMailboxes tries all that is not done yet.
func (s *setter) tryMailboxes(ctx context.Context, args *mailboxSetArgs) error {
	r := &s.result
	if err := ctx.Err(); err != nil { // what is refused proposes nothing, and would not notice
		return s.refuse(nil, "", err)
	}
	open := without(sortedKeys(args.Create), sortedKeys(r.Created))
	for _, id := range open {
		s.call.Created(id, "") // an earlier call may have used it for something else
	}
	if err := s.createEach(open, func(id string) (jmap.Object, error) { return s.createMailbox(ctx, args.Create[id]) }); err != nil {
		return err
	}
	for _, given := range sortedKeys(args.Update) {
		id := s.call.Resolve(given)
		if object, err := s.updateMailbox(ctx, id, args.Update[given]); err == nil {
			jmap.Put(&r.Updated, id, object)
			delete(args.Update, given)
		} else if err := s.refuse(&r.NotUpdated, id, err); err != nil {
			return err
		}
	}
	for _, id := range args.Destroy {
		if id = s.call.Resolve(id); slices.Contains(r.Destroyed, id) {
			continue
		}
		if err := s.destroyMailbox(ctx, id, args.OnDestroyRemoveEmails); err == nil {
			r.Destroyed = append(r.Destroyed, id)
		} else if err := s.refuse(&r.NotDestroyed, id, err); err != nil {
			return err
		}
	}
	return nil
}

// mailbox finds one among all.
func (a *account) mailbox(id string) (*mailbox, mailboxes, error) {
	all, err := a.mailboxes()
	m := all.byID(a.number('M', id))
	if err == nil && m == nil {
		err = store.ErrNotFound
	}
	return m, all, err
}

func (s *setter) createMailbox(ctx context.Context, raw json.RawMessage) (jmap.Object, error) {
	given, err := readProperties(raw)
	if err != nil {
		return nil, err
	}
	all, err := s.mailboxes()
	if err != nil {
		return nil, err
	}
	want := jmap.Object{}
	for p := range given {
		want[p] = given.value(p, nil)
	}
	old := &mailbox{}
	allowed := slices.Clone(mutableMailboxProperties)
	for p, value := range s.mailboxObject(old, all.withRole("trash")) { // a server-set property may be given with its initial value
		if !slices.Contains(allowed, p) && p != "id" && sameJSON(value, want[p]) {
			allowed = append(allowed, p)
		}
	}
	m, err := s.readMailbox(all, old, want)
	if err := jmap.JoinInvalid(given.only(allowed...), err); err != nil {
		return nil, err
	}
	object, err := s.putMailbox(ctx, old, m)
	maps.DeleteFunc(object, func(p string, v any) bool { return given[p] != nil && sameJSON(v, want[p]) })
	if errors.Is(err, store.ErrTooLarge) {
		err = jmap.Refuse("overQuota", "%v", err)
	}
	return object, err
}

// updateMailbox returns what came out otherwise than asked for; nil for nothing.
func (s *setter) updateMailbox(ctx context.Context, id string, patch jmap.Patch) (jmap.Object, error) {
	old, all, err := s.mailbox(id)
	if err != nil {
		return nil, err
	}
	before := s.mailboxObject(old, all.withRole("trash"))
	want := asDecoded(before)
	if err := patch.Apply(want); err != nil {
		return nil, err
	}
	immutable := onlyChanged(before, want, mutableMailboxProperties...)
	if immutable == nil && sameJSON(before, want) {
		return nil, nil
	}
	m, err := s.readMailbox(all, old, want)
	if err := jmap.JoinInvalid(immutable, err); err != nil {
		return nil, err
	}
	object, err := s.putMailbox(ctx, old, m)
	if maps.DeleteFunc(object, func(p string, v any) bool { return sameJSON(v, want[p]) }); len(object) == 0 {
		return nil, err
	}
	return object, err
}

// putMailbox replaces old with m, and returns the resulting properties. old is empty for a new mailbox.
func (s *setter) putMailbox(ctx context.Context, old, m *mailbox) (jmap.Object, error) {
	op := &storepb.PutMailbox{Account: uint64(s.Owner), Mailbox: uint64(old.id), IfUnchanged: s.condition}
	if m.path != old.path {
		op.Name = &m.path
	}
	if m.role != old.role || old.id == 0 {
		op.SpecialUse = new(uses[m.role])
	}
	if m.sortOrder != old.sortOrder {
		op.SortOrder = &m.sortOrder
	}
	if s.guest() == 0 && (m.subscribed != old.subscribed || op.Name != nil) { // a subscription to the new name may be left from a former mailbox
		op.Subscribed = &m.subscribed
	}
	res, err := s.propose(ctx, func(c *storepb.Command) { c.Op = &storepb.Command_PutMailbox{PutMailbox: op} })
	if err != nil {
		return nil, err
	}
	m, all, err := s.mailbox(store.MailboxID(res.Id).String())
	if err != nil {
		return nil, err
	}
	return s.mailboxObject(m, all.withRole("trash")), nil
}

func (s *setter) destroyMailbox(ctx context.Context, id string, withEmails bool) error {
	m, all, err := s.mailbox(id)
	switch {
	case err != nil:
		return err
	case m.role == inboxRole:
		return jmap.Refuse("forbidden", "the inbox cannot be destroyed")
	case all.find(func(child *mailbox) bool { return child.parent == m }) != nil:
		return jmap.Refuse("mailboxHasChild", "mailbox %s has child mailboxes", m.name)
	}
	if err := s.need(m.id, store.RightDeleteMailbox); err != nil {
		return err
	}
	err = replica.RemoveWhole(ctx, s.propose, func(c *storepb.Command) {
		op := &storepb.DeleteMailbox{Account: uint64(s.Owner), Mailbox: uint64(m.id), OnlyEmpty: !withEmails, IfUnchanged: s.condition}
		c.Op = &storepb.Command_DeleteMailbox{DeleteMailbox: op}
	}, func(ctx context.Context) error { return s.empty(ctx, m.id, withEmails) })
	if errors.Is(err, store.ErrExists) {
		return jmap.Refuse("mailboxHasEmail", "mailbox %s is not empty", m.name)
	}
	return err
}

// empty makes a mailbox small enough to be deleted by one command. Without withEmails only what has \Deleted goes, whatever arrives meanwhile.
func (s *setter) empty(ctx context.Context, m store.MailboxID, withEmails bool) error {
	var uids store.UIDSet
	if err := s.view.ScanEntries(s.Owner, m, func(uid store.UID, _ *storepb.Entry) bool { uids.Add(uid); return true }); err != nil {
		return err
	}
	_, err := replica.Expunge(ctx, s.propose, &storepb.Expunge{Account: uint64(s.Owner), Mailbox: uint64(m), OnlyDeleted: !withEmails}, uids)
	return err
}
