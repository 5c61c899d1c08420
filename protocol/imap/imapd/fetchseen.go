package imapd

import (
	"context"
	"maps"

	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// seenMarker sets \Seen for a FETCH (RFC 9051 §6.4.5), one group of messages at a time. It marks a
// message only once its body is open, so a message that cannot be sent stays unread.
type seenMarker struct {
	s       *session
	uids    store.UIDSet    // that were marked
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

// mark marks the readable messages of a group, and updates their entries. If the flags cannot be
// changed now, the client still gets its mail.
func (k *seenMarker) mark(ctx context.Context, g *aheadGroup) error {
	if k == nil || k.gaveUp {
		return nil
	}
	unseen := k.openUnseen(ctx, g)
	if len(unseen) == 0 {
		return nil
	}
	done, err := k.s.changeFlags(ctx, unseen, &storepb.StoreFlags{Mode: storeModes[imap.StoreAdd], Flags: uint32(store.FlagSeen)})
	if err != nil {
		k.s.log.Warn("failed to mark messages as seen", "account", k.s.address(), "err", err)
		k.gaveUp = true
		return nil
	}
	maps.Copy(k.modSeqs, done.mine)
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

// openUnseen opens the bodies of a group's unseen messages, and returns the UIDs of those it could.
func (k *seenMarker) openUnseen(ctx context.Context, g *aheadGroup) (uids store.UIDSet) {
	for i := range g.items {
		it, body := &g.items[i], &g.bodies[i]
		if store.Flags(it.entry.GetFlags()).Has(store.FlagSeen) {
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
