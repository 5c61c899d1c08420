package imapd

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// fetchPlan is what a FETCH asks for.
type fetchPlan struct {
	items     []imap.FetchItem
	withEmail bool // items need more than the mailbox's entry
	seen      bool // an item sets \Seen (RFC 9051 §6.4.5: BODY[...] without .PEEK)
	flags     bool // FLAGS is among the items
	uid       bool // UID is
}

// planFetch adds to the items what is shown without being asked for. condStore: the client knows mod-sequences.
func planFetch(args *imap.FetchArgs, uid, condStore bool) *fetchPlan {
	p := &fetchPlan{}
	asked := func(kind imap.FetchKind) bool {
		return slices.ContainsFunc(args.Items, func(it imap.FetchItem) bool { return it.Kind == kind })
	}
	if uid && !asked(imap.FetchUID) { // RFC 9051 §6.4.9: UID FETCH implies it
		p.items = append(p.items, imap.FetchItem{Kind: imap.FetchUID})
	}
	if condStore && !asked(imap.FetchModSeq) { // RFC 7162 §3.1: in all FETCH responses
		p.items = append(p.items, imap.FetchItem{Kind: imap.FetchModSeq})
	}
	p.items = append(p.items, args.Items...)
	for _, it := range p.items {
		switch it.Kind {
		case imap.FetchUID:
			p.uid = true
		case imap.FetchFlags:
			p.flags = true
		case imap.FetchSection, imap.FetchBinary:
			p.seen = p.seen || !it.Section.Peek
		}
		p.withEmail = p.withEmail || !ofEntry(it.Kind)
	}
	return p
}

// fetch: RFC 9051 §6.4.5, RFC 7162 §3.1.4.
func (s *session) fetch(ctx context.Context, cmd *imap.Command) (answer, error) {
	args := cmd.Args.(*imap.FetchArgs)
	if args.Vanished {
		if err := s.fetchVanished(cmd, args); err != nil {
			return answer{}, err
		}
	}
	ranges, err := s.sel.resolve(args.Set, cmd.UID)
	if err == nil && args.Partial != (imap.PartialRange{}) {
		ranges, err = partialFetch(cmd, ranges, args.Partial)
	}
	if err == nil && args.HasChangedSince {
		ranges, err = s.changedSince(ranges, store.ModSeq(args.ChangedSince))
	}
	if err != nil {
		return answer{}, err
	}
	plan := planFetch(args, cmd.UID, s.enabled.condStore)
	nowSeen, mine, err := s.markSeen(ctx, plan, ranges)
	if err != nil {
		return answer{}, err
	}
	var failed error
	unread := map[uint32]bool{}
	missing, err := s.showAll(ctx, ranges, plan, nowSeen, func(m *message, err error) { // this message cannot be shown; the others can
		s.log.Warn("failed to read message for FETCH", "account", s.address(), "email", m.id(), "err", err)
		failed, unread[m.uid] = errors.Join(failed, fetchFailed(err)), true
	})
	if err != nil {
		return answer{}, err
	}
	// The flags that this command set were shown with their messages.
	known := func(uid uint32, e *storepb.Entry) bool {
		return nowSeen.Contains(store.UID(uid)) && mine[e.GetModseq()] && !unread[uid]
	}
	if err := s.tellWanted(cmd.UID, known); err != nil {
		return answer{}, err
	}
	switch {
	case failed != nil: // only now: a client that was shown some mod-sequences believes that it knows of all changes up to them
		return answer{}, failed
	case missing && !cmd.UID:
		return answer{code: imap.CodeExpungeIssued, text: "Some messages no longer exist"}, nil
	}
	return answer{}, nil
}

// showAll writes the FETCH responses. fail is told of messages that cannot be read.
func (s *session) showAll(ctx context.Context, ranges []seqRange, plan *fetchPlan, nowSeen store.UIDSet, fail func(*message, error)) (missing bool, err error) {
	if !plan.withEmail {
		return s.each(ranges, false, func(it *item) error { return s.show(it, plan, nil, nowSeen.Contains(store.UID(it.uid))) })
	}
	var out []writeItem
	show := func(it *item, body *memoryBody) (err error) {
		m := newMessage(s.cfg.Store, it)
		if body != nil {
			m.body = body
		}
		defer m.close()
		if out, err = s.prepare(ctx, m, plan, out[:0]); err != nil {
			fail(m, err)
			return nil
		}
		return s.show(it, plan, out, nowSeen.Contains(store.UID(it.uid)))
	}
	if !plan.wantsBodies() {
		return s.each(ranges, true, func(it *item) error { return show(it, nil) })
	}
	a := &readAhead{s: s, show: show, next: &aheadGroup{}, last: &aheadGroup{}}
	missing, err = s.each(ranges, true, func(it *item) error { return a.add(ctx, it) })
	return missing, a.finish(ctx, err)
}

// fetchFailed gives an error of one message its meaning for the client: what cannot be read now may be readable later.
func fetchFailed(err error) error {
	var r *refusal
	if errors.As(err, &r) || errors.Is(err, store.ErrUnavailable) {
		return err
	}
	return fmt.Errorf("%w: %w", store.ErrUnavailable, err)
}

// markSeen sets \Seen on the messages that the client is about to read, and says on which. Where that cannot be done now, the client
// reads all the same: its mail matters more.
func (s *session) markSeen(ctx context.Context, plan *fetchPlan, ranges []seqRange) (set store.UIDSet, mine map[uint64]bool, err error) {
	if !plan.seen || s.sel.readOnly || !s.sel.rights.Has(store.RightSeen) {
		return nil, nil, nil
	}
	var unseen store.UIDSet
	_, err = s.each(ranges, false, func(it *item) error {
		if !store.Flags(it.entry.GetFlags()).Has(store.FlagSeen) {
			unseen.Add(store.UID(it.uid))
		}
		return nil
	})
	if err != nil || len(unseen) == 0 {
		return nil, nil, err
	}
	done, err := s.changeFlags(ctx, unseen, &storepb.StoreFlags{Mode: storeModes[imap.StoreAdd], Flags: uint32(store.FlagSeen)})
	if err != nil {
		s.log.Warn("failed to mark messages as seen", "account", s.address(), "err", err)
		return nil, nil, nil
	}
	return unseen, done.mine, nil
}

// show writes the FETCH response of one message. out has a writer for each item, or nothing where entries suffice for all of them.
func (s *session) show(it *item, plan *fetchPlan, out []writeItem, nowSeen bool) error {
	if plan.flags || nowSeen {
		s.announce(it.entry)
	}
	f := s.w.Fetch(it.seq)
	for i := range plan.items {
		if len(out) == 0 || out[i] == nil {
			s.showEntry(f, it, plan.items[i].Kind)
			continue
		}
		if err := out[i](f); err != nil {
			return readFailed(err) // in the middle of a response there is no way to say so
		}
	}
	if nowSeen && s.enabled.condStore && !plan.uid { // RFC 7162 §3.2.4
		f.UID(it.uid)
	}
	if nowSeen && !plan.flags {
		f.Flags(s.sel.wireFlags(it.uid, it.entry))
	}
	f.End()
	return s.w.Err()
}
