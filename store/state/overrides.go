package state

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/storepb"
)

// Marking a folder as read changes thousands of entries, and rewriting each of them with its note
// takes three keys per message. Since format 9, such a command leaves entries and notes as they
// are, and writes overrides: one record, a row, for 256 consecutive UIDs. An override replaces the
// mod-sequence, flags and keywords of the stored entry, and stands in for the entry's note.
//
// Invariant: an override belongs to a stored entry, and has a higher mod-sequence than that. So a
// command that rewrites or removes an entry removes its override.
//
// A row is one byte for each UID, followed by the overrides. The byte is 0 for none, or else the
// position of the override, from 1. An override is the mod-sequence, the flags and the length of
// the keywords as varints, and the keywords as they stand in an encoded entry.

// These limits decide what is stored, so they are part of the format. An entry that exceeds one of
// them is rewritten in place.
const (
	overrideRowUIDs = 256
	// maxRowOverrides bounds the distinct overrides of a row.
	maxRowOverrides = 32
	// maxOverrideKeywordBytes bounds the encoded keywords of an override, and those that it hides.
	maxOverrideKeywordBytes = 96
	// minOverrideEntries is how many messages a command must name to write overrides.
	minOverrideEntries = 64
)

var errBadOverrides = errors.New("invalid record of flag overrides")

// override is the current value of the fields of an entry that can change.
type override struct {
	modseq   uint64
	flags    uint32
	keywords []byte   // encoded
	decoded  []string // the same keywords; set only by decoding
}

func (o *override) equal(other *override) bool {
	return o.modseq == other.modseq && o.flags == other.flags && bytes.Equal(o.keywords, other.keywords)
}

// applyTo makes a stored entry current. A nil override changes nothing.
func (o *override) applyTo(e *storepb.Entry) {
	if o != nil {
		e.Modseq, e.Flags, e.Keywords = o.modseq, o.flags, o.decoded
	}
}

// overrideRow is a decoded row.
type overrideRow struct {
	slots  [overrideRowUIDs]byte
	values [maxRowOverrides]override
	uses   [maxRowOverrides]uint16 // by how many slots
}

// at returns the override of a UID in the row, or nil.
func (r *overrideRow) at(uid store.UID) *override {
	if slot := r.slots[uid%overrideRowUIDs]; slot != 0 {
		return &r.values[slot-1]
	}
	return nil
}

func (r *overrideRow) remove(uid store.UID) {
	if slot := &r.slots[uid%overrideRowUIDs]; *slot != 0 {
		r.uses[*slot-1]--
		*slot = 0
	}
}

// put gives an override to a UID that has none, and reports whether the row had room for it.
func (r *overrideRow) put(uid store.UID, o *override) bool {
	place := -1
	for i := range r.values {
		if r.uses[i] > 0 && r.values[i].equal(o) {
			place = i
			break
		}
		if r.uses[i] == 0 && place < 0 {
			place = i
		}
	}
	if place < 0 {
		return false
	}
	if r.uses[place]++; r.uses[place] == 1 {
		r.values[place] = *o
	}
	r.slots[uid%overrideRowUIDs] = byte(place + 1)
	return true
}

// encode returns the stored form, with the overrides in the order of their first use, or nil for
// an empty row.
func (r *overrideRow) encode() []byte {
	raw := make([]byte, overrideRowUIDs, overrideRowUIDs+64)
	var position [maxRowOverrides + 1]byte
	written := byte(0)
	for i, slot := range r.slots {
		if slot != 0 && position[slot] == 0 {
			written++
			position[slot] = written
			o := &r.values[slot-1]
			raw = protowire.AppendVarint(protowire.AppendVarint(raw, o.modseq), uint64(o.flags))
			raw = protowire.AppendBytes(raw, o.keywords)
		}
		raw[i] = position[slot]
	}
	if written == 0 {
		return nil
	}
	return raw
}

// decode reads the stored form. The row keeps parts of raw.
func (r *overrideRow) decode(raw []byte) error {
	*r = overrideRow{}
	if len(raw) <= overrideRowUIDs {
		return errBadOverrides
	}
	count := 0
	for rest := raw[overrideRowUIDs:]; len(rest) > 0; count++ {
		if count == maxRowOverrides {
			return errBadOverrides
		}
		var ok bool
		if rest, ok = r.values[count].decode(rest); !ok {
			return errBadOverrides
		}
	}
	for i, slot := range raw[:overrideRowUIDs] {
		if int(slot) > count {
			return errBadOverrides
		}
		if r.slots[i] = slot; slot != 0 {
			r.uses[slot-1]++
		}
	}
	return nil
}

func (o *override) decode(raw []byte) (rest []byte, ok bool) {
	var numbers [2]uint64
	for i := range numbers {
		var n int
		if numbers[i], n = protowire.ConsumeVarint(raw); n < 0 {
			return nil, false
		}
		raw = raw[n:]
	}
	keywords, n := protowire.ConsumeBytes(raw)
	if n < 0 || len(keywords) > maxOverrideKeywordBytes {
		return nil, false
	}
	*o = override{modseq: numbers[0], flags: uint32(numbers[1]), keywords: keywords}
	o.decoded, ok = decodeKeywords(keywords)
	return raw[n:], ok
}

// overrideHeadKey holds the mod-sequence of the last command that wrote overrides in a mailbox.
// Most mailboxes have no such key, and their readers look for no rows.
func overrideHeadKey(account, mailbox uint64) []byte { return key(tabOverride, account, mailbox) }

func overrideRowKey(account, mailbox uint64, row uint32) []byte {
	return key(tabOverride, account, mailbox, row)
}

// newestOverride returns the value of overrideHeadKey, or 0.
func newestOverride(r kv.Reader, account, mailbox uint64) (uint64, error) {
	raw, err := r.Get(overrideHeadKey(account, mailbox))
	switch {
	case errors.Is(err, kv.ErrNotFound):
		return 0, nil
	case err != nil:
		return 0, fmt.Errorf("read the flag overrides of mailbox %d: %w", mailbox, err)
	case len(raw) != 8:
		return 0, fmt.Errorf("mailbox %d: %w", mailbox, errBadOverrides)
	}
	return binary.BigEndian.Uint64(raw), nil
}

// overrideCursor reads the overrides of a mailbox, and keeps one row in memory.
type overrideCursor struct {
	r                kv.Reader
	account, mailbox uint64
	number           uint32
	row              *overrideRow // nil before the first seek
}

// holds reports whether the row of a UID is in memory.
func (c *overrideCursor) holds(uid store.UID) bool {
	return c.row != nil && c.number == uint32(uid/overrideRowUIDs)
}

// seek loads the row of a UID.
func (c *overrideCursor) seek(uid store.UID) error {
	if c.holds(uid) {
		return nil
	}
	if c.number = uint32(uid / overrideRowUIDs); c.row == nil {
		c.row = &overrideRow{}
	}
	raw, err := c.r.Get(overrideRowKey(c.account, c.mailbox, c.number))
	if errors.Is(err, kv.ErrNotFound) {
		*c.row = overrideRow{}
		return nil
	}
	if err == nil {
		err = c.row.decode(raw)
	}
	if err != nil {
		return fmt.Errorf("read the flag overrides of UID %d in mailbox %d: %w", uid, c.mailbox, err)
	}
	return nil
}

// overrideWriter changes the overrides of a mailbox, in UID order.
type overrideWriter struct {
	overrideCursor
	b      *batch
	dirty  bool   // the row in memory was changed
	newest uint64 // the mod-sequence of the overrides that were put; 0: none were
}

func (b *batch) overrides(account, mailbox uint64) *overrideWriter {
	return &overrideWriter{overrideCursor: overrideCursor{r: b, account: account, mailbox: mailbox}, b: b}
}

// remove drops the override of a UID.
func (w *overrideWriter) remove(uid store.UID) error {
	if !w.holds(uid) {
		if err := w.writeRow(); err != nil {
			return err
		}
		if err := w.seek(uid); err != nil {
			return err
		}
	}
	w.row.remove(uid)
	w.dirty = true
	return nil
}

// replace gives a UID another override. If the row has no room, it reports false and leaves the UID
// without an override: the caller must rewrite the entry.
func (w *overrideWriter) replace(uid store.UID, o *override) (bool, error) {
	if err := w.remove(uid); err != nil || !w.row.put(uid, o) {
		return false, err
	}
	w.newest = o.modseq
	return true, nil
}

func (w *overrideWriter) writeRow() error {
	if !w.dirty {
		return nil
	}
	w.dirty = false
	k := overrideRowKey(w.account, w.mailbox, w.number)
	if raw := w.row.encode(); raw != nil {
		return w.b.Set(k, raw)
	}
	return w.b.Delete(k)
}

// finish writes what is still in memory.
func (w *overrideWriter) finish() error {
	if err := w.writeRow(); err != nil || w.newest == 0 {
		return err
	}
	return w.b.Set(overrideHeadKey(w.account, w.mailbox), binary.BigEndian.AppendUint64(nil, w.newest))
}

// eachOverride calls f for all overrides of a mailbox, in UID order.
func eachOverride(r kv.Reader, account, mailbox uint64, f func(store.UID, *override)) error {
	var row overrideRow
	return each(r, overrideHeadKey(account, mailbox), func(rest, raw []byte) (bool, error) {
		if len(rest) == 0 {
			return true, nil
		}
		if len(rest) != 4 || row.decode(raw) != nil {
			return false, fmt.Errorf("mailbox %d: %w", mailbox, errBadOverrides)
		}
		first := store.UID(binary.BigEndian.Uint32(rest)) * overrideRowUIDs
		for i := range store.UID(overrideRowUIDs) {
			if o := row.at(i); o != nil {
				f(first+i, o)
			}
		}
		return true, nil
	})
}

// overriddenSince returns the changes after a mod-sequence that overrides hold, in the order of
// the change log, and their UIDs.
func overriddenSince(r kv.Reader, account, mailbox, modseq uint64) (changes []Change, uids store.UIDSet, err error) {
	if newest, err := newestOverride(r, account, mailbox); err != nil || newest <= modseq {
		return nil, nil, err
	}
	err = eachOverride(r, account, mailbox, func(uid store.UID, o *override) {
		if o.modseq > modseq {
			changes = append(changes, Change{uid, store.ModSeq(o.modseq), ChangeFlags})
			uids.Add(uid)
		}
	})
	slices.SortFunc(changes, compareChanges)
	return changes, uids, err
}

func compareChanges(a, b Change) int {
	return cmp.Or(cmp.Compare(a.ModSeq, b.ModSeq), cmp.Compare(a.UID, b.UID))
}
