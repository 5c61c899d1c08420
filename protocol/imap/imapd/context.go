package imapd

import (
	"context"
	"math"
	"slices"
	"time"

	"github.com/quorumail/quorumail/protocol/imap"
)

const (
	// maxContexts bounds the contexts of a session, and maxContextBytes the results of one. That is
	// about 600,000 results of a SEARCH. The node's memory budget bounds all of them together.
	maxContexts     = 16
	maxContextBytes = 16 << 20
	// resultBytes is the memory of a contextResult without its sort key.
	resultBytes = 24
)

// searchContext is a SEARCH or SORT whose result the client keeps up to date (RFC 5267 §4.3).
type searchContext struct {
	tag      string
	uid      bool           // the client gets UIDs, not sequence numbers
	key      imap.SearchKey // with all message sets as fixed UID sets
	criteria []imap.SortCriterion
	fetch    []imap.FetchItem // sent for new messages that match (RFC 5465 §7)

	results   []contextResult // as the client has them, in the requested order
	sizeBytes int64           // of key and results
	largest   uint32          // messages with larger UIDs are new
	testedAll time.Time       // when all messages were last tested
}

// contextResult is a message that matches.
type contextResult struct {
	uid     uint32
	sortKey string // see sortable.key; "" in a SEARCH
}

func (r contextResult) size() int64 { return resultBytes + int64(len(r.sortKey)) }

// newContext returns the context that a searching command asks for, or nil. The command collects
// its results in it, and then calls keepContext.
func (s *session) newContext(cmd *imap.Command, args *imap.SearchArgs, criteria []imap.SortCriterion) (*searchContext, error) {
	if !args.Update {
		return nil, nil
	}
	if s.sel.contextIndex(cmd.Tag) >= 0 {
		return nil, bad("The tag is already in use by a search with UPDATE")
	}
	c := &searchContext{tag: cmd.Tag, uid: cmd.UID, key: s.sel.withFixedSets(args.Key), criteria: criteria,
		fetch: args.UpdateFetch, largest: s.sel.largest(), testedAll: s.cfg.Now()}
	c.sizeBytes = storedKeyBytes(&c.key) + sectionItem*int64(len(c.fetch))
	return c, nil
}

// collect adds a message that the searching command found. It does nothing if c is nil.
func (c *searchContext) collect(uid uint32, sortKey []byte) {
	if c == nil || c.sizeBytes > maxContextBytes {
		return
	}
	r := contextResult{uid, string(sortKey)}
	c.results, c.sizeBytes = append(c.results, r), c.sizeBytes+r.size()
}

func (c *searchContext) size() int64 {
	if c == nil {
		return 0
	}
	return c.sizeBytes
}

// keepContext starts the updates of a context, or tells the client that there will be none.
func (s *session) keepContext(c *searchContext) {
	if c == nil {
		return
	}
	slices.SortFunc(c.results, compareResults)
	s.sel.contexts = append(s.sel.contexts, c)
	if len(s.sel.contexts) > maxContexts {
		s.dropContext(c, "Too many searches with UPDATE, use CANCELUPDATE")
	} else {
		s.checkContextSize(c)
	}
}

// checkContextSize drops a context that takes too much memory.
func (s *session) checkContextSize(c *searchContext) {
	if c.sizeBytes > maxContextBytes || !s.mayKeep(s.notify.hearing()) {
		s.dropContext(c, "Too many results to keep up to date")
	}
}

// dropContext ends the updates of a context, and says why (RFC 5267 §4.3.1).
func (s *session) dropContext(c *searchContext, reason string) {
	s.sel.removeContext(c.tag)
	s.w.Status("", imap.StatusNO, imap.CodeNoUpdate(c.tag), reason)
}

// cancelUpdate implements CANCELUPDATE (RFC 5267 §4.3.5).
func (s *session) cancelUpdate(_ context.Context, cmd *imap.Command) (_ answer, err error) {
	tags := cmd.Args.(*imap.CancelUpdateArgs).Tags
	if slices.ContainsFunc(tags, func(tag string) bool { return s.sel.contextIndex(tag) < 0 }) {
		err = no("", "No search with UPDATE has this tag")
	}
	for _, tag := range tags {
		s.sel.removeContext(tag)
	}
	return answer{}, err
}

func (sel *selected) contextIndex(tag string) int {
	return slices.IndexFunc(sel.contexts, func(c *searchContext) bool { return c.tag == tag })
}

func (sel *selected) removeContext(tag string) {
	sel.contexts = slices.DeleteFunc(sel.contexts, func(c *searchContext) bool { return c.tag == tag })
}

// contextBytes is the memory of all contexts.
func (sel *selected) contextBytes() (n int) {
	for _, c := range sel.contexts {
		n += int(c.sizeBytes)
	}
	return n
}

func storedKeyBytes(key *imap.SearchKey) int64 {
	n := int64(160 + len(key.Header) + len(key.Text) + 8*len(key.Set.Ranges))
	for i := range key.Keys {
		n += storedKeyBytes(&key.Keys[i])
	}
	return n
}

// withFixedSets returns a key whose message sets keep their meaning when sequence numbers and "$"
// change (RFC 5267 §4.3).
func (sel *selected) withFixedSets(key imap.SearchKey) imap.SearchKey {
	if key.Op == imap.SearchSeqSet || key.Op == imap.SearchUIDSet {
		return imap.SearchKey{Op: imap.SearchUIDSet, Set: sel.fixedSet(key.Set, key.Op == imap.SearchUIDSet)}
	}
	key.Keys = slices.Clone(key.Keys)
	for i := range key.Keys {
		key.Keys[i] = sel.withFixedSets(key.Keys[i])
	}
	return key
}

// fixedSet returns the UIDs that a set names now, and those that it will name when more messages
// arrive. A range that ends in "*" is open-ended.
func (sel *selected) fixedSet(set imap.NumSet, uid bool) (fixed imap.NumSet) {
	existing := sel.lenient(set)
	if uid {
		existing, _ = sel.resolve(set, true) // a UID set cannot be wrong
	}
	for _, r := range existing {
		fixed.AddRange(sel.uids[r.first-1], sel.uids[r.last-1])
	}
	next := sel.largest() + 1
	for _, r := range set.Ranges {
		first, last := min(r.First, r.Last), max(r.First, r.Last)
		if first == 0 && last > 0 {
			first, last = last, math.MaxUint32
		}
		switch {
		case uid && last >= next:
			fixed.AddRange(max(first, next), last)
		case !uid && last == math.MaxUint32:
			fixed.AddRange(next, last)
		}
	}
	return fixed
}
