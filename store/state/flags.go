package state

import (
	"slices"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// Modes of StoreFlags.
const (
	FlagsReplace = 0
	FlagsAdd     = 1
	FlagsRemove  = 2
)

// storeFlags changes flags and keywords. checked tells that the room for the keywords was checked for
// all parts of the command together.
func (b *batch) storeFlags(op *storepb.StoreFlags, checked bool) (*storepb.Result, error) {
	if op.Mode > FlagsRemove {
		return refuse(store.ErrInvalid, "unknown flag operation %d", op.Mode), nil
	}
	mb, uids, res, err := b.selected(op.Account, op.Mailbox, op.Uids)
	if res != nil || err != nil {
		return res, err
	}
	keywords, ok := cleanKeywords(op.Keywords)
	if !ok {
		return refuse(store.ErrInvalid, "too many or too long keywords"), nil
	}
	if !checked {
		if res, err := b.roomForKeywords(op, uids, keywords); res != nil || err != nil {
			return res, err
		}
	}
	if op.Reader != 0 && op.Reader != op.Account {
		return b.storeFlagsAs(op, mb, uids, keywords)
	}
	list, res, err := b.chooseStored(op.Account, mb, uids, keywords)
	if res != nil || err != nil {
		return res, err
	}
	w, err := b.changeEntries(op.Account, mb, len(list))
	if err != nil {
		return nil, err
	}
	change := &flagChange{op: op, keywords: keywords}
	var modified store.UIDSet
	for _, c := range list {
		if op.HasUnchangedSince && max(c.modseq, mb.ResyncModseq) > op.UnchangedSince {
			modified.Add(c.uid)
			w.leave(c)
			continue
		}
		if err := w.set(c, change); err != nil {
			return nil, err
		}
	}
	if err := w.finish(); err != nil {
		return nil, err
	}
	res = &storepb.Result{Modseq: mb.HighestModseq, Uids: store.PackUIDs(modified)}
	if b.cmd.Version >= store.FormatIMAPExtensions {
		res.Count = w.changed
	}
	return res, nil
}

// newFlags returns an entry's flags and keywords after a command.
func newFlags(e *storepb.Entry, op *storepb.StoreFlags, keywords []string) (uint32, []string) {
	return newSystemFlags(e.Flags, op), newKeywords(e.Keywords, op, keywords)
}

func newSystemFlags(before uint32, op *storepb.StoreFlags) uint32 {
	switch op.Mode {
	case FlagsAdd:
		return before | op.Flags&uint32(store.AllFlags)
	case FlagsRemove:
		return before &^ op.Flags
	}
	return op.Flags & uint32(store.AllFlags)
}

// newKeywords leaves out keywords beyond the limit: RFC 9051 §2.3.2 lets a server keep fewer than
// a client asks for.
func newKeywords(before []string, op *storepb.StoreFlags, keywords []string) []string {
	switch op.Mode {
	case FlagsAdd:
		kw := slices.Clone(before)
		for _, k := range keywords {
			if len(kw) < store.MaxKeywords && !hasKeyword(kw, k) {
				kw = append(kw, k)
			}
		}
		return kw
	case FlagsRemove:
		var kw []string
		for _, k := range before {
			if !hasKeyword(keywords, k) {
				kw = append(kw, k)
			}
		}
		return kw
	}
	return keywords
}

// flagChange is a StoreFlags for encoded entries. The messages of a mailbox have few distinct lists
// of keywords, so it remembers the result for each.
type flagChange struct {
	op       *storepb.StoreFlags
	keywords []string // of op, cleaned
	results  map[string]keywordChange
}

// maxKeywordResults bounds flagChange.results.
const maxKeywordResults = 64

type keywordChange struct {
	encoded     []byte
	growthBytes int64
}

// onKeywords returns what becomes of encoded keywords. ok is false if they do not decode.
func (c *flagChange) onKeywords(encoded []byte) (result keywordChange, ok bool) {
	if len(c.keywords) == 0 && c.op.Mode != FlagsReplace {
		return keywordChange{encoded: encoded}, true
	}
	if result, ok = c.results[string(encoded)]; ok {
		return result, true
	}
	before, ok := decodeKeywords(encoded)
	now := newKeywords(before, c.op, c.keywords)
	result = keywordChange{encodeKeywords(now), keywordWeight(now) - keywordWeight(before)}
	if c.results == nil {
		c.results = map[string]keywordChange{}
	}
	if ok && len(c.results) < maxKeywordResults {
		c.results[string(encoded)] = result
	}
	return result, ok
}

// cleanKeywords drops repeats, told apart without regard to case, and checks the limits.
func cleanKeywords(in []string) ([]string, bool) {
	var out []string
	for _, k := range in {
		if !validKeyword(k) {
			return nil, false
		}
		if hasKeyword(out, k) {
			continue
		}
		if out = append(out, k); len(out) > store.MaxKeywords {
			return nil, false
		}
	}
	return out, true
}

func hasKeyword(list []string, k string) bool {
	return slices.ContainsFunc(list, func(have string) bool { return equalASCII(have, k) })
}
