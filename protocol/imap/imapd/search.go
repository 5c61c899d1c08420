package imapd

import (
	"context"
	"slices"

	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/store"
)

// search: RFC 9051 §6.4.4, RFC 4731, RFC 5182, RFC 7162 §3.1.5.
func (s *session) search(ctx context.Context, cmd *imap.Command) (answer, error) {
	args := cmd.Args.(*imap.SearchArgs)
	save := slices.Contains(args.Return, imap.ReturnSave)
	updates, err := s.newContext(cmd, args, nil)
	if err != nil {
		return answer{}, err
	}
	var res searchResult
	missing, err := s.eachMatch(ctx, &args.Key, func(it *item) error {
		res.add(it, s.sel.modSeq(it.entry))
		updates.collect(it.uid, nil)
		return nil
	})
	if err != nil {
		if save {
			s.sel.saved = nil // RFC 9051 §6.4.4.1
		}
		return answer{}, err
	}
	if save {
		s.sel.saved = saveable(args, res.uids)
	}
	s.found(cmd, args, &res)
	s.keepContext(updates)
	return searchAnswer(cmd, missing), nil
}

// searchAnswer is the tagged answer of a command that searches; missing: messages were expunged that the client still counts.
func searchAnswer(cmd *imap.Command, missing bool) answer {
	if missing && !cmd.UID {
		return answer{code: imap.CodeExpungeIssued, text: "Some messages no longer exist"}
	}
	return answer{}
}

// searchResult is what a search found, ascending.
type searchResult struct {
	uids, seqs           []uint32
	first, last, highest uint64 // mod-sequences: of the first and the last, and of all the highest
}

func (r *searchResult) add(it *item, n uint64) {
	if len(r.uids) == 0 {
		r.first = n
	}
	r.last, r.highest = n, max(r.highest, n)
	r.uids, r.seqs = append(r.uids, it.uid), append(r.seqs, it.seq)
}

// modSeq is the highest mod-sequence of the messages that are told (RFC 4731 §3.2): of the first and last alone where no more is asked for.
func (r *searchResult) modSeq(opts []imap.SearchReturn) (n uint64) {
	for _, opt := range opts {
		switch opt {
		case imap.ReturnMin:
			n = max(n, r.first)
		case imap.ReturnMax:
			n = max(n, r.last)
		case imap.ReturnAll, imap.ReturnCount, imap.ReturnPartial:
			return r.highest
		}
	}
	return n
}

// saveable is what "$" holds afterwards (RFC 9051 §6.4.4.1, RFC 9394 §3.2): of MIN, MAX and PARTIAL only what they name, unless COUNT or ALL stands
// beside them. found is in the order of the answer.
func saveable(args *imap.SearchArgs, found []uint32) []uint32 {
	var few []uint32
	some := false
	for _, opt := range args.Return {
		switch {
		case opt == imap.ReturnAll || opt == imap.ReturnCount:
			return ascending(found)
		case opt == imap.ReturnSave:
			continue
		case len(found) == 0:
		case opt == imap.ReturnMin:
			few = append(few, found[0])
		case opt == imap.ReturnMax:
			few = append(few, found[len(found)-1])
		case opt == imap.ReturnPartial:
			first, last := args.Partial.Cut(len(found))
			few = append(few, found[first:last]...)
		}
		some = true
	}
	if !some {
		return ascending(found)
	}
	return ascending(few)
}

// ascending sorts UIDs and leaves each once.
func ascending(uids []uint32) []uint32 {
	if slices.IsSorted(uids) {
		return slices.Compact(uids)
	}
	uids = slices.Clone(uids)
	slices.Sort(uids)
	return slices.Compact(uids)
}

// found writes the result.
func (s *session) found(cmd *imap.Command, args *imap.SearchArgs, found *searchResult) {
	nums := found.seqs
	if cmd.UID {
		nums = found.uids
	}
	withModSeq := asksModSeq(&args.Key) // RFC 7162 §3.1.6, §3.1.10; of nothing found there is none
	opts := args.Return
	if !args.Extended && s.enabled.rev2 && cmd.Name == "SEARCH" { // RFC 9051 §6.4.4
		opts = []imap.SearchReturn{imap.ReturnAll}
	} else if !args.Extended {
		highest := uint64(0)
		if withModSeq {
			highest = found.highest
		}
		if cmd.Name == "SORT" {
			s.w.Sort(nums, highest)
		} else {
			s.w.Search(nums, highest)
		}
		return
	}
	var res imap.ESearchResult
	if withModSeq {
		res.ModSeq = found.modSeq(opts)
	}
	told := false
	for _, opt := range opts {
		told = told || opt != imap.ReturnSave
		switch {
		case opt == imap.ReturnCount:
			res.Count, res.HasCount = uint32(len(nums)), true
		case opt == imap.ReturnPartial:
			first, last := args.Partial.Cut(len(nums))
			res.Partial, res.PartialSet = args.Partial, imap.SetOf(nums[first:last]...)
			if p := &res.Partial; !p.FromEnd && p.First > p.Last { // as Dovecot echoes it
				p.First, p.Last = p.Last, p.First
			}
		case len(nums) == 0:
		case opt == imap.ReturnMin:
			res.Min = nums[0]
		case opt == imap.ReturnMax:
			res.Max = nums[len(nums)-1]
		case opt == imap.ReturnAll:
			res.All = imap.SetOf(nums...)
		}
	}
	if told { // RFC 9051 §6.4.4: SAVE alone has no answer
		s.w.ESearch(cmd.Tag, cmd.UID, res)
	}
}

// candidates are the messages that a search has to look at: a set that must hold narrows them, and so does MODSEQ.
func (s *session) candidates(key *imap.SearchKey) ([]seqRange, error) {
	switch key.Op {
	case imap.SearchSeqSet:
		return s.sel.lenient(key.Set), nil
	case imap.SearchUIDSet:
		return s.sel.resolve(key.Set, true)
	case imap.SearchModSeq:
		if key.Number > 0 { // 0: every message
			return s.changedSince(s.sel.all(), store.ModSeq(key.Number-1))
		}
	case imap.SearchAnd:
		for i := range key.Keys {
			if op := key.Keys[i].Op; op == imap.SearchSeqSet || op == imap.SearchUIDSet || op == imap.SearchModSeq {
				return s.candidates(&key.Keys[i])
			}
		}
	}
	return s.sel.all(), nil
}

// all is every message.
func (sel *selected) all() []seqRange {
	if n := uint32(len(sel.uids)); n > 0 {
		return []seqRange{{1, n}}
	}
	return nil
}

// lenient is resolve for sequence numbers in a search, where those that do not exist match nothing.
func (sel *selected) lenient(set imap.NumSet) []seqRange {
	if set.Saved {
		return sel.savedRanges()
	}
	n := uint32(len(sel.uids))
	var out []seqRange
	for _, r := range set.Resolve(n) {
		if first, last := max(r.First, 1), min(r.Last, n); first <= last {
			out = appendRange(out, first, last)
		}
	}
	return out
}
