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
	marker := s.newSeenMarker(plan)
	if err := marker.markUpFront(ctx, plan, ranges); err != nil {
		return answer{}, err
	}
	var failed fetchFailures
	missing, err := s.showAll(ctx, ranges, plan, marker, failed.add)
	failed.log(s, "failed to read messages for FETCH")
	if err != nil {
		return answer{}, err
	}
	// The flags that this command set were shown with their messages.
	known := func(uid uint32, e *storepb.Entry) bool {
		return marker.marked(uid) && marker.modSeqs[e.GetModseq()] && !failed.uids.Contains(store.UID(uid))
	}
	if err := s.tellWanted(cmd.UID, known); err != nil {
		return answer{}, err
	}
	switch {
	case failed.err != nil && isMbsyncDownload(cmd) && s.isTemporary(failed.email, failed.err):
		return answer{}, &byeError{imap.CodeUnavailable, "Message temporarily unavailable, try again later"}
	case failed.err != nil: // only now: a client that was shown some mod-sequences believes that it knows of all changes up to them
		return answer{}, fetchFailed(failed.err)
	case missing && !cmd.UID:
		return answer{code: imap.CodeExpungeIssued, text: "Some messages no longer exist"}, nil
	}
	return answer{}, nil
}

// showAll writes the FETCH responses. fail is told of messages that cannot be read; the others are
// still shown. marker may be nil.
func (s *session) showAll(ctx context.Context, ranges []seqRange, plan *fetchPlan, marker *seenMarker, fail func(*message, error)) (missing bool, err error) {
	if !plan.withEmail {
		return s.each(ranges, false, func(it *item) error { return s.show(it, plan, nil, false) })
	}
	var out []writeItem
	show := func(it *item, body openedBody) (err error) {
		m := newMessage(s.bodies, it)
		m.body, m.bodyErr = body.reader, body.err
		defer m.close()
		if out, err = s.prepare(ctx, m, plan, out[:0]); err != nil {
			fail(m, err)
			return nil
		}
		return s.show(it, plan, out, marker.marked(it.uid))
	}
	if !plan.wantsBodies() && !marker.awaitsBodies() {
		return s.each(ranges, true, func(it *item) error { return show(it, openedBody{}) })
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	a := &readAhead{s: s, whole: plan.wantsBodies(), marker: marker, show: show, cancel: cancel, next: &aheadGroup{}, last: &aheadGroup{}}
	missing, err = s.each(ranges, true, func(it *item) error { return a.add(ctx, it) })
	return missing, a.finish(ctx, err)
}

// fetchFailures collects the messages that one command could not show. During an outage there may
// be thousands, so they get one line in the log.
type fetchFailures struct {
	uids  store.UIDSet
	count int
	id    store.EmailID  // whose error err is
	email *storepb.Email // with that id
	err   error          // of the first message, but a refusal takes precedence
}

func (f *fetchFailures) add(m *message, err error) {
	f.uids.Add(store.UID(m.uid))
	f.count++
	_, refused := errors.AsType[*refusal](err)
	_, refusedBefore := errors.AsType[*refusal](f.err)
	if f.err == nil || refused && !refusedBefore {
		f.id, f.email, f.err = m.id(), m.email, err
	}
}

func (f *fetchFailures) log(s *session, text string) {
	if f.count > 0 {
		s.log.Warn(text, "account", s.address(), "count", f.count, "email", f.id, "err", f.err)
	}
}

// fetchFailed gives an error of one message its meaning for the client: what cannot be read now may be readable later.
func fetchFailed(err error) error {
	var r *refusal
	if errors.As(err, &r) || errors.Is(err, store.ErrUnavailable) {
		return err
	}
	return fmt.Errorf("%w: %w", store.ErrUnavailable, err)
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
