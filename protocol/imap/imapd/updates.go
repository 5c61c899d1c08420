package imapd

import (
	"errors"
	"slices"

	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// changes are what happened in the selected mailbox since the client was told; UIDs, ascending.
type changes struct {
	gone, added, changed []uint32
	upTo                 store.ModSeq
	waits                bool   // an expunge is not told yet
	read                 []item // of changed, those that are told next
}

// toldTogether is of how many messages changed flags are read at once.
const toldTogether = 256

// tell brings the client up to date with this node's state: EXPUNGE where the command allows it, EXISTS, and flags. skip, when not nil,
// says of which changed messages the client knows already.
func (s *session) tell(expunge bool, skip func(uint32, *storepb.Entry) bool) error {
	var c *changes
	err := s.tellView(func(v View) error {
		if err := s.lookUpRights(v); err != nil || !s.sel.rights.Has(store.RightRead) {
			return err
		}
		found, err := s.changes(v, expunge)
		if err != nil || found == nil {
			return err
		}
		c = found
		s.sel.markForContexts(c)
		s.tellNumbers(v, c)
		return s.readChanged(v, c)
	})
	if err == nil && c != nil {
		err = s.tellChanges(c, expunge, skip)
	}
	// RFC 7162 §3.2: a client that was shown higher mod-sequences than that of an expunge which has to wait would never learn of it if it lost the
	// connection now.
	if err == nil && s.enabled.qresync && s.sel.toldExpunges < s.sel.told {
		s.tellHighest(s.sel.complete())
	}
	if errors.Is(err, store.ErrNotFound) {
		return &byeError{imap.CodeNonExistent, "Selected mailbox was deleted"}
	}
	return err
}

// changes collects what happened; nil: nothing.
func (s *session) changes(v View, expunge bool) (*changes, error) {
	sel := s.sel
	mb, err := v.Mailbox(sel.owner, sel.id)
	if err != nil {
		return nil, err
	}
	c := &changes{upTo: store.ModSeq(mb.GetHighestModseq())}
	since := sel.told
	if expunge {
		since = sel.toldExpunges
	}
	if c.upTo <= since {
		return nil, nil
	}
	// Of what was expunged long ago the list of changes says nothing any more.
	forgotten := store.ModSeq(mb.GetForgottenModseq()) > since
	c.waits = forgotten && !expunge
	compare := forgotten && expunge
	if compare {
		if c.gone, err = s.missing(v); err != nil {
			return nil, err
		}
	}
	err = v.ChangesSince(sel.owner, sel.id, since, func(ch Change) bool {
		uid := uint32(ch.UID)
		_, known := sel.seqOf(uid)
		switch {
		case ch.Expunged:
			c.waits = c.waits || known && !expunge
			if expunge && known && !compare {
				c.gone = append(c.gone, uid)
			}
		case ch.ModSeq <= sel.told:
		case known:
			c.changed = append(c.changed, uid)
		case uid > sel.largest():
			c.added = append(c.added, uid)
		}
		return true
	})
	slices.Sort(c.gone)
	slices.Sort(c.added)
	slices.Sort(c.changed)
	return c, err
}

// missing lists the messages that the client knows and that are not there any more, by a look at all of the mailbox.
func (s *session) missing(v View) (gone []uint32, err error) {
	left := s.sel.uids
	err = v.Entries(s.sel.owner, s.sel.id, 1, func(uid store.UID, _ *storepb.Entry) bool {
		for len(left) > 0 && left[0] < uint32(uid) {
			gone, left = append(gone, left[0]), left[1:]
		}
		if len(left) > 0 && left[0] == uint32(uid) {
			left = left[1:]
		}
		return len(left) > 0
	})
	return append(gone, left...), err
}

// tellNumbers tells which messages are gone and how many there are.
func (s *session) tellNumbers(v View, c *changes) {
	sel := s.sel
	if len(c.gone) > 0 {
		s.removeFromContexts(c.gone)
		s.tellGone(c.gone)
		sel.remove(c.gone)
	}
	if len(c.added) > 0 {
		sel.add(v, c.added)
		s.w.Number(uint32(len(sel.uids)), "EXISTS")
		s.markRecent(c.added[0], c.added[0])
		if !s.enabled.rev2 {
			s.w.Number(sel.recentCount(), "RECENT")
		}
	}
	if len(c.gone) > 0 {
		sel.share(v)
	}
}

// readChanged reads the next of the messages whose flags changed. What has changed once more since the look for changes is left to the next one.
func (s *session) readChanged(v View, c *changes) error {
	c.read = c.read[:0]
	some := c.changed[:min(len(c.changed), toldTogether)]
	c.changed = c.changed[len(some):]
	for _, uid := range some {
		seq, ok := s.sel.seqOf(uid)
		if !ok {
			continue
		}
		e, err := v.Entry(s.sel.owner, s.sel.id, store.UID(uid))
		if errors.Is(err, store.ErrNotFound) {
			continue
		}
		if err != nil {
			return err
		}
		if store.ModSeq(e.GetModseq()) <= c.upTo {
			c.read = append(c.read, item{seq: seq, uid: uid, entry: e})
		}
	}
	return nil
}

// tellChanges tells the flags, and notes up to where the client knows everything.
func (s *session) tellChanges(c *changes, expunge bool, skip func(uint32, *storepb.Entry) bool) error {
	for {
		for i := range c.read {
			if it := &c.read[i]; skip == nil || !skip(it.uid, it.entry) {
				s.tellFlags(it.seq, it.uid, it.entry)
			}
		}
		if len(c.changed) == 0 {
			break
		}
		err := s.view(func(v View) error {
			if err := s.lookUpRights(v); err != nil {
				return err
			}
			return s.readChanged(v, c)
		})
		if err != nil || !s.sel.rights.Has(store.RightRead) {
			return err
		}
	}
	sel := s.sel
	if expunge || sel.toldExpunges == sel.told && !c.waits {
		sel.toldExpunges = c.upTo
	}
	sel.told = c.upTo
	return nil
}

// tellGone writes that messages, which the client counts, are expunged.
func (s *session) tellGone(uids []uint32) {
	if s.enabled.qresync { // RFC 7162 §3.2.10: in the place of EXPUNGE
		s.w.Vanished(false, imap.SetOf(uids...))
		return
	}
	// From the last to the first: so the numbers before are still right (RFC 9051 §7.5.1).
	for i := len(uids) - 1; i >= 0; i-- {
		if seq, ok := s.sel.seqOf(uids[i]); ok {
			s.w.Number(seq, "EXPUNGE")
		}
	}
}

// tellFlags writes a message's flags.
func (s *session) tellFlags(seq, uid uint32, e *storepb.Entry) {
	s.announce(e)
	f := s.w.Fetch(seq)
	f.UID(uid)
	if s.enabled.condStore { // RFC 7162 §3.1: in all FETCH responses from then on
		f.ModSeq(s.sel.modSeq(e))
	}
	f.Flags(s.sel.wireFlags(uid, e))
	f.End()
}

// tellModSeq writes a message's mod-sequence alone: the client knows the flags.
func (s *session) tellModSeq(seq, uid uint32, e *storepb.Entry) {
	f := s.w.Fetch(seq)
	f.UID(uid)
	f.ModSeq(s.sel.modSeq(e))
	f.End()
}

// announce lists keywords with FLAGS before a message shows them for the first time.
func (s *session) announce(e *storepb.Entry) {
	if s.sel.learn(e.GetKeywords()) {
		s.w.FlagsLine(s.sel.flags())
	}
}
