package checker

import (
	"maps"
	"slices"
	"time"

	"github.com/quorumail/quorumail/jepsen/history"
)

// SiteLoss judges the end of a run with a replica: the main site is destroyed under load, and the
// replica is promoted. Only messages that were acknowledged after the recovery point may be
// missing. If several recovery points were reported, the latest one counts.
//
// Kinds of violations: "lost", "duplicated", "phantom" (a message that nobody sent, that was refused
// or that had been expunged), "changed" (UID or flags differ from the final read at the main site),
// "uid reused" (a UID names two messages, or a new message got a UID below an earlier UIDNEXT),
// "uidnext fell", "highestmodseq fell".
//
// The verdict is Unsure unless the run met the cases that matter: a message survived that was
// acknowledged under load before the recovery point, and a message was lost whose UID a client saw.
func SiteLoss(h *history.History) Result {
	s := &siteLoss{counts: map[string]int{"lost": 0, "duplicated": 0}, boxes: map[string]*siteBox{}, destroyed: forever}
	for _, n := range h.Notes {
		switch n.Kind {
		case history.SiteDestroyed:
			s.destroyed = n.At
		case history.RecoveryPoint:
			s.point = max(s.point, n.At)
		}
	}
	if s.destroyed == forever {
		return s.result("site loss", 0, "", nil)
	}
	for i := range h.Ops {
		s.collect(&h.Ops[i])
	}
	why := ""
	for _, name := range slices.Sorted(maps.Keys(s.boxes)) {
		switch b := s.boxes[name]; {
		case b.after != nil:
			s.checkSettled(b)
			s.checkSent(b)
			s.checkUIDs(b)
		case b.before != nil || len(b.sent) > 0:
			why = "no final read of " + name + " at the promoted replica"
		}
	}
	if why == "" && (s.counts[keptBeforePoint] == 0 || s.counts[missingAndSeen] == 0) {
		why = "the site was not destroyed while the replica was following and behind"
	}
	r := s.result("site loss", len(s.boxes), why, s.counts)
	r.Figures = map[string]time.Duration{"recovery point": s.destroyed - s.point}
	return r
}

// Counts of SiteLoss that show its preconditions.
const (
	keptBeforePoint = "kept from before the recovery point"
	missingAndSeen  = "missing whose UID was seen"
)

type siteLoss struct {
	findings
	destroyed, point time.Duration
	boxes            map[string]*siteBox
	counts           map[string]int
}

// siteBox is what the clients know of one mailbox.
type siteBox struct {
	name          string
	before, after *history.Op              // final reads at the main site and at the promoted replica
	reads         []*history.Op            // all reads at the main site
	sent          map[string][]*history.Op // attempts to deliver between the two final reads, by message
}

// beforeSiteLoss returns the history that the other checkers judge.
func beforeSiteLoss(h *history.History) *history.History {
	later := func(o history.Op) bool { return o.Workload == history.SiteLossWorkload }
	if !slices.ContainsFunc(h.Ops, later) {
		return h
	}
	part := *h
	part.Ops = slices.DeleteFunc(slices.Clone(h.Ops), later)
	return &part
}

func (s *siteLoss) collect(o *history.Op) {
	ours := o.Workload == history.SiteLossWorkload
	read := o.Kind == history.Read && o.Outcome == history.OK && o.Mailbox != nil && o.Mailbox.UIDNext != 0
	if !read && !(ours && o.Kind == history.Deliver) {
		return
	}
	b := s.boxes[o.Box]
	if b == nil {
		b = &siteBox{name: o.Box, sent: map[string][]*history.Op{}}
		s.boxes[o.Box] = b
	}
	switch {
	case !read:
		b.sent[o.ID] = append(b.sent[o.ID], o)
	case o.Invoke < s.destroyed:
		if b.reads = append(b.reads, o); o.Mailbox.Final {
			b.before = o
		}
	case o.Mailbox.Final:
		b.after = o
	}
}

// checkSettled compares the two final reads. The replica had caught up after the first one.
func (s *siteLoss) checkSettled(b *siteBox) {
	if b.before == nil {
		return
	}
	s.counts["mailboxes compared"]++
	now := map[uint32]history.Message{}
	for _, m := range b.after.Mailbox.Messages {
		now[m.UID] = m
	}
	for _, was := range b.before.Mailbox.Messages {
		s.counts["messages compared"]++
		switch is, found := now[was.UID]; {
		case !found:
			s.add("lost", b.after.Return, "%s: UID %d (%s) was at the main site long before its loss, and is missing", b.name, was.UID, was.ID)
		case is.ID != was.ID || !slices.Equal(is.Flags, was.Flags):
			s.add("changed", b.after.Return, "%s: UID %d was %s %v at the main site, and is %s %v", b.name, was.UID, was.ID, was.Flags, is.ID, is.Flags)
		}
		delete(now, was.UID)
	}
	for _, m := range now {
		if m.ID != "" && b.sent[m.ID] == nil {
			s.add("phantom", b.after.Return, "%s: UID %d (%s) was not at the main site, and nobody sent it since", b.name, m.UID, m.ID)
		}
	}
}

// checkSent judges the messages that were sent around the loss of the site.
func (s *siteLoss) checkSent(b *siteBox) {
	copies, seen := map[string]int{}, map[string]bool{}
	for _, m := range b.after.Mailbox.Messages {
		copies[m.ID]++
	}
	for _, r := range b.reads {
		for _, m := range r.Mailbox.Messages {
			seen[m.ID] = true
		}
	}
	for id, attempts := range b.sent {
		last := attempts[len(attempts)-1] // only a refused message is sent again
		acked, promoted := last.Outcome == history.OK, last.Invoke > s.destroyed
		switch n := copies[id]; {
		case n > 1:
			s.add("duplicated", b.after.Return, "%s has %d copies of %s", b.name, n, id)
		case n == 1 && last.Outcome == history.Fail:
			s.add("phantom", b.after.Return, "%s has %s, which was refused", b.name, id)
		case !acked:
		case n == 0 && (last.Return <= s.point || promoted):
			s.add("lost", b.after.Return, "%s: %s, acknowledged at %s by %s, is missing; the recovery point is %s", b.name, id, at(last.Return), last.Node, at(s.point))
		case n == 0:
			if s.counts["missing after the recovery point"]++; seen[id] {
				s.counts[missingAndSeen]++
			}
		case promoted:
			s.counts["delivered after promotion"]++
		case last.Return <= s.point:
			s.counts[keptBeforePoint]++
		default:
			s.counts["kept from after the recovery point"]++
		}
	}
}

// checkUIDs verifies that no client of the main site holds a UID or a mod-sequence that now means
// something else (RFC 9051 §2.3.1.1, RFC 7162 §3.1).
func (s *siteLoss) checkUIDs(b *siteBox) {
	now := b.after.Mailbox
	named, next, modSeq := map[uint32]string{}, uint32(0), uint64(0)
	for _, r := range b.reads {
		if r.Mailbox.UIDValidity != now.UIDValidity {
			continue // the client discards what it knew
		}
		next, modSeq = max(next, r.Mailbox.UIDNext), max(modSeq, r.Mailbox.HighestModSeq)
		for _, m := range r.Mailbox.Messages {
			named[m.UID] = m.ID
		}
	}
	if now.UIDNext < next {
		s.add("uidnext fell", b.after.Return, "%s: UIDNEXT is %d, and was %d at the main site", b.name, now.UIDNext, next)
	}
	if now.HighestModSeq < modSeq {
		s.add("highestmodseq fell", b.after.Return, "%s: HIGHESTMODSEQ is %d, and was %d at the main site", b.name, now.HighestModSeq, modSeq)
	}
	for _, m := range now.Messages {
		attempts := b.sent[m.ID]
		if was, known := named[m.UID]; known && was != m.ID {
			s.add("uid reused", b.after.Return, "%s: UID %d is %s, and was %s at the main site", b.name, m.UID, m.ID, was)
		} else if len(attempts) > 0 && attempts[0].Invoke > s.destroyed && m.UID < next {
			s.add("uid reused", b.after.Return, "%s: the new message %s has UID %d, and UIDNEXT was %d at the main site", b.name, m.ID, m.UID, next)
		}
	}
}
