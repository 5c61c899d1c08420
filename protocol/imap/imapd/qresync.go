package imapd

import (
	"slices"

	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// resync tells a client that comes back to a mailbox what happened to the messages that it knows (RFC 7162 §3.2.5). What the mailbox is like
// now it was told just before.
func (s *session) resync(q *imap.QResync) error {
	validity := uint32(0)
	err := s.view(func(v View) error {
		mb, err := v.Mailbox(s.sel.owner, s.sel.id)
		validity = mb.GetUidValidity()
		return err
	})
	if err != nil || q.UIDValidity != validity {
		return err // RFC 7162 §3.2.5: another one: "behave as if no dynamic message data changed"
	}
	known := q.Known
	if known.Empty() {
		known = imap.NumSet{Ranges: []imap.Range{{First: 1}}}
	}
	since := store.ModSeq(q.ModSeq)
	if err := s.tellEarlier(known, since, s.sel.inStep(q)); err != nil {
		return err
	}
	ranges, err := s.sel.resolve(known, true)
	if err == nil {
		ranges, err = s.changedSince(ranges, since)
	}
	if err != nil {
		return err
	}
	_, err = s.each(ranges, false, func(it *item) error {
		s.tellFlags(it.seq, it.uid, it.entry)
		return s.w.Err()
	})
	return err
}

// inStep is the highest UID of which the client has the right sequence number: it knows of every expunge up to there (RFC 7162 §3.2.5.2).
func (sel *selected) inStep(q *imap.QResync) (uid uint32) {
	seqs, uids := eachNumber(q.MatchSeqs), eachNumber(q.MatchUIDs)
	for {
		n, more := seqs()
		u, both := uids()
		if !more || !both || u <= uid || n > uint32(len(sel.uids)) || sel.uids[n-1] != u { // both ascend: a set that begins anew would have no end
			return uid
		}
		uid = u
	}
}

// eachNumber gives the numbers of a set one by one. The set may name billions; only as many are looked at as are asked for.
func eachNumber(set imap.NumSet) func() (uint32, bool) {
	i, done := 0, uint32(0)
	return func() (uint32, bool) {
		if i == len(set.Ranges) {
			return 0, false
		}
		r := set.Ranges[i]
		first, last := min(r.First, r.Last), max(r.First, r.Last)
		n := first + done
		if done++; n == last {
			i, done = i+1, 0
		}
		return n, true
	}
}

// fetchVanished is FETCH's modifier VANISHED (RFC 7162 §3.2.6).
func (s *session) fetchVanished(cmd *imap.Command, args *imap.FetchArgs) error {
	switch {
	case !cmd.UID:
		return bad("VANISHED requires UID FETCH")
	case !s.enabled.qresync:
		return bad("QRESYNC is not enabled")
	case args.Set.Saved: // RFC 5182 §2.1: what is expunged is not in it any more
		return nil
	}
	return s.tellEarlier(args.Set, store.ModSeq(args.ChangedSince), 0)
}

// tellEarlier writes VANISHED (EARLIER): which UIDs of a set, those up to known apart, were expunged after a mod-sequence.
func (s *session) tellEarlier(set imap.NumSet, since store.ModSeq, known uint32) error {
	var gone imap.NumSet
	err := s.view(func(v View) error {
		mb, err := v.Mailbox(s.sel.owner, s.sel.id)
		if err != nil {
			return err
		}
		ranges := above(set.Resolve(mb.GetUidNext()-1), known, mb.GetUidNext())
		if expungesKnownFrom(mb) > since {
			// RFC 7162 §3.2.6: "MUST behave as if it was requested to report all expunged messages from the provided UID set parameter".
			gone, err = s.notThere(v, ranges)
			return err
		}
		gone, err = s.expungedSince(v, ranges, since)
		return err
	})
	if err == nil {
		s.w.Vanished(true, gone) // outside of the view: the client may be slow
	}
	return err
}

// expungesKnownFrom returns the mod-sequence after which the mailbox's change log has all expunges.
// An earlier one may come from a former cluster, which gave the client UIDs that do not exist here.
func expungesKnownFrom(mb *storepb.Mailbox) store.ModSeq {
	return store.ModSeq(max(mb.GetForgottenModseq(), mb.GetResyncModseq()))
}

// above keeps of ascending ranges what is above known and below next.
func above(ranges []imap.Range, known, next uint32) (out []imap.Range) {
	for _, r := range ranges {
		if first, last := max(r.First, known+1), min(r.Last, next-1); first <= last {
			out = append(out, imap.Range{First: first, Last: last})
		}
	}
	return out
}

// expungedSince is which messages in the ranges the list of changes says are gone. One that this session still counts is told by VANISHED
// without EARLIER, for the client counts it, too (RFC 7162 §3.2.10).
func (s *session) expungedSince(v View, ranges []imap.Range, since store.ModSeq) (gone imap.NumSet, err error) {
	var uids []uint32
	err = v.ChangesSince(s.sel.owner, s.sel.id, since, func(c Change) bool {
		if uid := uint32(c.UID); c.Expunged && inSorted(ranges, uid) {
			if _, counted := s.sel.seqOf(uid); !counted {
				uids = append(uids, uid)
			}
		}
		return true
	})
	slices.Sort(uids)
	return imap.SetOf(uids...), err
}

func inSorted(ranges []imap.Range, uid uint32) bool {
	_, found := slices.BinarySearchFunc(ranges, uid, func(r imap.Range, uid uint32) int {
		switch {
		case r.Last < uid:
			return -1
		case r.First > uid:
			return 1
		}
		return 0
	})
	return found
}

// notThere is which UIDs of the ranges no message has, whenever it went, by a look at the whole mailbox. What this session still counts is
// left out, as in expungedSince.
func (s *session) notThere(v View, ranges []imap.Range) (imap.NumSet, error) {
	g := gaps{left: ranges}
	counted := s.sel.uids
	err := v.Entries(s.sel.owner, s.sel.id, 1, func(uid store.UID, _ *storepb.Entry) bool {
		for len(counted) > 0 && counted[0] < uint32(uid) {
			g.there(counted[0])
			counted = counted[1:]
		}
		g.there(uint32(uid))
		return len(g.left) > 0
	})
	for _, uid := range counted {
		g.there(uid)
	}
	return g.rest(), err
}

// gaps finds the numbers of ascending ranges that are not among others, which are named ascending, too.
type gaps struct {
	left  []imap.Range
	next  uint32 // all below was looked at
	found imap.NumSet
}

// there says that a number is there, and that none is between it and the one before.
func (g *gaps) there(n uint32) {
	for len(g.left) > 0 && g.left[0].Last < n {
		g.add(g.left[0].First, g.left[0].Last)
		g.left = g.left[1:]
	}
	if len(g.left) > 0 {
		g.add(g.left[0].First, n-1)
	}
	g.next = max(g.next, n+1)
}

func (g *gaps) add(first, last uint32) {
	if first = max(first, g.next); first <= last {
		g.found.AddRange(first, last)
	}
}

// rest ends the search.
func (g *gaps) rest() imap.NumSet {
	for _, r := range g.left {
		g.add(r.First, r.Last)
	}
	g.left = nil
	return g.found
}
