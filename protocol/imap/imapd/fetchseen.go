package imapd

import (
	"context"
	"maps"

	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/bodywait"
	"github.com/quorumail/quorumail/store/storepb"
)

// seenMarker sets \Seen for a FETCH (RFC 9051 §6.4.5). It marks most messages up front, because
// each change is a Raft command. A message whose body has to be fetched from elsewhere is marked
// with its group, once that body is open, so it stays unread if it cannot be sent.
type seenMarker struct {
	s       *session
	uids    store.UIDSet    // that were marked
	waiting store.UIDSet    // unseen messages that are marked once their bodies are open
	modSeqs map[uint64]bool // of the commands that marked them
	gaveUp  bool            // the next attempt would probably time out too
}

// newSeenMarker returns nil if the FETCH does not set \Seen.
func (s *session) newSeenMarker(plan *fetchPlan) *seenMarker {
	if !plan.seen || s.sel.readOnly || !s.sel.rights.Has(store.RightSeen) {
		return nil
	}
	return &seenMarker{s: s, modSeqs: map[uint64]bool{}}
}

func (k *seenMarker) marked(uid uint32) bool { return k != nil && k.uids.Contains(store.UID(uid)) }

func (k *seenMarker) awaitsBodies() bool { return k != nil && !k.gaveUp && len(k.waiting) > 0 }

// markUpFront marks the unseen messages that can be shown without fetching a body, and notes the
// others as waiting.
func (k *seenMarker) markUpFront(ctx context.Context, plan *fetchPlan, ranges []seqRange) error {
	if k == nil {
		return nil
	}
	var unseen []seqRange // so that the emails of seen messages are not read
	_, err := k.s.each(ranges, false, func(it *item) error {
		if store.Flags(it.entry.GetFlags()).Has(store.FlagSeen) {
			return nil
		}
		if n := len(unseen); n > 0 && unseen[n-1].last+1 == it.seq {
			unseen[n-1].last = it.seq
		} else {
			unseen = append(unseen, seqRange{first: it.seq, last: it.seq})
		}
		return nil
	})
	if err != nil {
		return err
	}
	var ready store.UIDSet
	_, err = k.s.each(unseen, true, func(it *item) error {
		if k.s.isLocal(it.email) || k.s.summarySuffices(ctx, it, plan) {
			ready.Add(store.UID(it.uid))
		} else {
			k.waiting.Add(store.UID(it.uid))
		}
		return nil
	})
	if err == nil && k.setSeen(ctx, ready) {
		k.uids = ready
	}
	return err
}

// summarySuffices reports whether all items of a FETCH can be answered without the message's body.
func (s *session) summarySuffices(ctx context.Context, it *item, plan *fetchPlan) bool {
	m := newMessage(s.bodies, it)
	defer m.close()
	m.bodyErr = bodywait.ErrNotLocal // makes every item fail that needs the body
	_, err := s.prepare(ctx, m, plan, nil)
	return err == nil
}

// setSeen reports whether it has marked any messages. If the flags cannot be changed now, the client
// still gets its mail.
func (k *seenMarker) setSeen(ctx context.Context, uids store.UIDSet) bool {
	if len(uids) == 0 {
		return false
	}
	done, err := k.s.changeFlags(ctx, uids, &storepb.StoreFlags{Mode: storeModes[imap.StoreAdd], Flags: uint32(store.FlagSeen)})
	if err != nil {
		k.s.log.Warn("failed to mark messages as seen", "account", k.s.address(), "err", err)
		k.gaveUp = true
		return false
	}
	maps.Copy(k.modSeqs, done.mine)
	return true
}

// markGroup marks the waiting messages of a group whose bodies can be opened, and updates their entries.
func (k *seenMarker) markGroup(ctx context.Context, g *aheadGroup) error {
	if !k.awaitsBodies() {
		return nil
	}
	unseen := k.openWaiting(ctx, g)
	if !k.setSeen(ctx, unseen) {
		return nil
	}
	return k.s.view(func(v View) error {
		for i := range g.items {
			it := &g.items[i]
			if !unseen.Contains(store.UID(it.uid)) {
				continue
			}
			if e, err := v.Entry(k.s.sel.owner, k.s.sel.id, store.UID(it.uid)); err == nil {
				it.entry = e
				k.uids.Add(store.UID(it.uid))
			} else if store.IgnoreNotFound(err) != nil {
				return err
			}
		}
		return nil
	})
}

// openWaiting opens the bodies of a group's waiting messages, and returns the UIDs of those it could.
func (k *seenMarker) openWaiting(ctx context.Context, g *aheadGroup) (uids store.UIDSet) {
	for i := range g.items {
		it, body := &g.items[i], &g.bodies[i]
		if !k.waiting.Contains(store.UID(it.uid)) {
			continue
		}
		if body.reader == nil && body.err == nil {
			body.reader, body.err = openBody(ctx, k.s.bodies, it.email, false)
		}
		if body.err == nil {
			uids.Add(store.UID(it.uid))
		}
	}
	return uids
}
