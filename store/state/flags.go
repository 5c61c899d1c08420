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
	list, res, err := b.chooseStored(op.Account, mb.Id, uids, keywords)
	if res != nil || err != nil {
		return res, err
	}
	w, err := b.changeEntries(op.Account, mb, len(list))
	if err != nil {
		return nil, err
	}
	var modified store.UIDSet
	for _, c := range list {
		if op.HasUnchangedSince && c.modseq > op.UnchangedSince {
			modified.Add(c.uid)
			w.leave(c)
			continue
		}
		if c.raw == nil || len(keywords) > 0 {
			err = w.setAll(c, func(e *storepb.Entry) (uint32, []string) { return newFlags(e, op, keywords) })
		} else {
			flags, _ := newFlags(&storepb.Entry{Flags: c.flags}, op, nil)
			err = w.setFlags(c, flags)
		}
		if err != nil {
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

// newFlags are an entry's flags and keywords after a command. Keywords beyond the limit are left out: RFC 9051 §2.3.2 lets a server
// keep fewer than a client asks for.
func newFlags(e *storepb.Entry, op *storepb.StoreFlags, keywords []string) (uint32, []string) {
	switch op.Mode {
	case FlagsAdd:
		kw := slices.Clone(e.Keywords)
		for _, k := range keywords {
			if len(kw) < store.MaxKeywords && !hasKeyword(kw, k) {
				kw = append(kw, k)
			}
		}
		return e.Flags | op.Flags&uint32(store.AllFlags), kw
	case FlagsRemove:
		var kw []string
		for _, k := range e.Keywords {
			if !hasKeyword(keywords, k) {
				kw = append(kw, k)
			}
		}
		return e.Flags &^ op.Flags, kw
	}
	return op.Flags & uint32(store.AllFlags), keywords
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
