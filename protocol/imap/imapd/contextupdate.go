package imapd

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/store"
)

// ageRetest is how often a context with OLDER or YOUNGER tests all messages again (RFC 5032 §2).
const ageRetest = 10 * time.Minute

// markForContexts notes the messages that may have entered or left the results of contexts.
func (sel *selected) markForContexts(c *changes) {
	if len(sel.contexts) > 0 {
		sel.recheck = append(append(sel.recheck, c.changed...), c.added...)
	}
}

// removeFromContexts reports expunged messages, whose UIDs ascend. RFC 5267 §4.3.4: this precedes
// EXPUNGE, while their sequence numbers are still valid.
func (s *session) removeFromContexts(gone []uint32) {
	for _, c := range s.sel.contexts {
		s.removeResults(c, func(uid uint32) bool { return hasUID(gone, uid) })
	}
}

func hasUID(ascending []uint32, uid uint32) bool {
	_, found := slices.BinarySearch(ascending, uid)
	return found
}

// updateContexts tells the client how the results of its contexts have changed. It runs after the
// EXISTS and FETCH responses that caused the changes. A context that cannot be updated is dropped.
func (s *session) updateContexts(ctx context.Context) {
	sel := s.sel
	if sel == nil {
		return
	}
	changed := ascending(sel.recheck)
	if sel.recheck = nil; len(sel.contexts) == 0 {
		return
	}
	if s.lease.Load() == nil { // within IDLE, or between commands
		var release func()
		ctx, release = s.leaseMemory(ctx, &imap.Command{Name: "SEARCH"})
		defer release()
	}
	for _, c := range slices.Clone(sel.contexts) {
		uids := changed
		if now := s.cfg.Now(); now.Sub(c.testedAll) >= ageRetest && dependsOnAge(c.key) {
			uids, c.testedAll = sel.uids, now
		}
		if len(uids) == 0 {
			continue
		}
		if err := s.updateContext(ctx, c, uids); err != nil {
			s.log.Info("failed to update search context", "account", s.address(), "err", err)
			reply, _ := refusalOf(err)
			s.dropContext(c, "Cannot update the search result: "+reply.text)
		} else {
			s.checkContextSize(c)
		}
	}
}

func dependsOnAge(key imap.SearchKey) bool {
	return key.Op == imap.SearchOlder || key.Op == imap.SearchYounger || slices.ContainsFunc(key.Keys, dependsOnAge)
}

// updateContext tests messages again, and reports those that left or entered the result.
func (s *session) updateContext(ctx context.Context, c *searchContext, uids []uint32) error {
	if err := s.view(s.lookUpRights); err != nil {
		return err
	}
	if err := s.sel.may(store.RightRead); err != nil {
		return err
	}
	scratch := membudget.From(ctx).Scratch()
	defer scratch.Release()
	matches, err := s.retest(ctx, c, uids, &scratch)
	if err != nil {
		return err
	}
	s.removeResults(c, func(uid uint32) bool {
		_, stays := matches[uid]
		delete(matches, uid) // leaves the new ones
		return !stays && hasUID(uids, uid)
	})
	var added []contextResult
	var arrived imap.NumSet
	for _, uid := range uids {
		if r, ok := matches[uid]; ok {
			if added = append(added, r); uid > c.largest {
				arrived.Add(uid)
			}
		}
	}
	s.addResults(c, added)
	c.largest = max(c.largest, uids[len(uids)-1])
	return s.fetchArrived(ctx, c, arrived, &scratch)
}

// retest returns the messages among uids that match a context, by UID.
func (s *session) retest(ctx context.Context, c *searchContext, uids []uint32, scratch *membudget.Scratch) (map[uint32]contextResult, error) {
	key := imap.SearchKey{Op: imap.SearchAnd, Keys: []imap.SearchKey{{Op: imap.SearchUIDSet, Set: imap.SetOf(uids...)}, c.key}}
	needBytes := recordsBytes + framesBytes + searchKeyBytes(&key)
	if err := scratch.Need(needBytes); err != nil {
		return nil, err
	}
	found, err := s.findSortable(ctx, &key, c.criteria)
	defer found.release()
	if err != nil {
		return nil, err
	}
	matches := map[uint32]contextResult{}
	for i, m := range found.messages {
		if m.gone {
			continue
		}
		r := contextResult{m.uid, string(found.key(i))}
		matches[m.uid] = r
		needBytes += 3 * r.size()
		if err := needAhead(scratch, needBytes); err != nil {
			return nil, err
		}
	}
	return matches, nil
}

func compareResults(a, b contextResult) int {
	return cmp.Or(strings.Compare(a.sortKey, b.sortKey), cmp.Compare(a.uid, b.uid))
}

// removeResults removes the results for which leaves returns true, and writes REMOVEFROM.
func (s *session) removeResults(c *searchContext, leaves func(uid uint32) bool) {
	var changes []imap.ContextChange
	kept, inRun := c.results[:0], false
	for _, r := range c.results {
		if !leaves(r.uid) {
			kept, inRun = append(kept, r), false
			continue
		}
		changes, inRun = s.appendChange(changes, c, r, len(kept)+1, inRun), true
		c.sizeBytes -= r.size()
	}
	if len(changes) > 0 {
		c.results = slices.Clone(kept) // frees the memory that is no longer counted
	}
	s.w.RemoveFrom(c.tag, c.uid, changes)
}

// addResults merges new results into the list, and writes ADDTO.
func (s *session) addResults(c *searchContext, added []contextResult) {
	if len(added) == 0 {
		return
	}
	slices.SortFunc(added, compareResults)
	var changes []imap.ContextChange
	merged, rest := make([]contextResult, 0, len(c.results)+len(added)), c.results
	for i, r := range added {
		before, _ := slices.BinarySearchFunc(rest, r, compareResults)
		merged, rest = append(append(merged, rest[:before]...), r), rest[before:]
		changes = s.appendChange(changes, c, r, len(merged), i > 0 && before == 0)
		c.sizeBytes += r.size()
	}
	c.results = append(merged, rest...)
	s.w.AddTo(c.tag, c.uid, changes)
}

// appendChange adds a result at a position. If adjacent, it continues the last change. A SEARCH
// needs no positions, so all its results form one change.
func (s *session) appendChange(changes []imap.ContextChange, c *searchContext, r contextResult, position int, adjacent bool) []imap.ContextChange {
	if len(c.criteria) == 0 {
		position, adjacent = 0, len(changes) > 0
	}
	if !adjacent {
		changes = append(changes, imap.ContextChange{Position: uint32(position)})
	}
	number := r.uid
	if !c.uid {
		number, _ = s.sel.seqOf(r.uid)
	}
	changes[len(changes)-1].Results.Add(number)
	return changes
}

// fetchArrived sends the FETCH items that a context asked for (RFC 5465 §7). It never sets \Seen.
func (s *session) fetchArrived(ctx context.Context, c *searchContext, uids imap.NumSet, scratch *membudget.Scratch) error {
	if len(c.fetch) == 0 || uids.Empty() {
		return nil
	}
	plan := planFetch(&imap.FetchArgs{Items: c.fetch}, c.uid, s.enabled.condStore)
	if err := scratch.Need(fetchBytes(plan)); err != nil {
		return err
	}
	ranges, _ := s.sel.resolve(uids, true) // a UID set cannot be wrong
	var failed fetchFailures
	_, err := s.showAll(ctx, ranges, plan, nil, failed.add)
	failed.log(s, "failed to read messages for a search context")
	return err
}
