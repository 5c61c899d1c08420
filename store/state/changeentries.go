package state

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/storepb"
)

// Marking a folder as read changes thousands of entries in one command, on every node, while all
// other commands wait. So entries are changed without being decoded. Since format 9 most of them get
// an override (overrides.go). The others bypass what a batch remembers, and the keys of each kind are
// written in order, which is cheap for the store.

// chooseStored is choose for a change of flags. An entry with many keywords is listed without its
// bytes and read again later: for 20,000 entries, these could be 130 MB.
func (b *batch) chooseStored(account uint64, mb *storepb.Mailbox, uids store.UIDSet, keywords []string) ([]storedEntry, *storepb.Result, error) {
	more := int(keywordWeight(keywords))
	list := make([]storedEntry, 0, min(uids.Len(), uint64(mb.Messages), MaxMessages))
	var slab []byte // holds the copies of many entries
	written := 0
	res, err := b.eachStored(account, mb.Id, uids, func(c storedEntry) error {
		raw := c.raw
		written += min(len(raw)+more, max(len(raw), maxEntryBytes))
		if c.raw = nil; len(raw) <= maxCopiedEntryBytes {
			if cap(slab)-len(slab) < len(raw) {
				slab = make([]byte, 0, max(min(64<<10, 8*cap(slab)), 2*len(raw)))
			}
			slab = append(slab, raw...)
			c.raw = slab[len(slab)-len(raw) : len(slab) : len(slab)]
		}
		list = append(list, c)
		return nil
	})
	if res == nil && err == nil {
		res = b.checkWrittenBytes(written)
	}
	return list, res, err
}

// maxCopiedEntryBytes covers seven numbers with their tags and the keywords of an override. So an
// entry that is read again has no override.
const maxCopiedEntryBytes = 7*(1+binary.MaxVarintLen64) + maxOverrideKeywordBytes

// The fields of an Entry that come first, as protobuf names them on the wire.
const (
	tagEmail    = 1<<3 | byte(protowire.VarintType)
	tagModSeq   = 2<<3 | byte(protowire.VarintType)
	tagFlags    = 3<<3 | byte(protowire.VarintType)
	tagKeywords = 4<<3 | byte(protowire.BytesType)
)

// splitEntry takes an encoded entry apart: fields stand in the order of their numbers, and those that are 0 are left out.
func splitEntry(raw []byte) (email []byte, modseq uint64, flags uint32, rest []byte, err error) {
	rest = raw
	number := func(tag byte) (v uint64) {
		if len(rest) == 0 || rest[0] != tag || err != nil {
			return 0
		}
		v, n := protowire.ConsumeVarint(rest[1:])
		if n < 0 {
			err = protowire.ParseError(n)
			return 0
		}
		rest = rest[1+n:]
		return v
	}
	number(tagEmail)
	email = raw[:len(raw)-len(rest)]
	modseq, flags = number(tagModSeq), uint32(number(tagFlags))
	return email, modseq, flags, rest, err
}

// joinEntry appends an encoded entry of such parts.
func joinEntry(b, email []byte, modseq uint64, flags uint32, rest []byte) []byte {
	b = append(b, email...)
	b = protowire.AppendVarint(append(b, tagModSeq), modseq)
	if flags != 0 {
		b = protowire.AppendVarint(append(b, tagFlags), uint64(flags))
	}
	return append(b, rest...)
}

// cutKeywords divides the rest that splitEntry returns into the keywords and the fields after them.
func cutKeywords(rest []byte) (keywords, tail []byte) {
	tail = rest
	for len(tail) > 0 && tail[0] == tagKeywords {
		_, n := protowire.ConsumeBytes(tail[1:])
		if n < 0 {
			break
		}
		tail = tail[1+n:]
	}
	return rest[:len(rest)-len(tail)], tail
}

// join appends the entry that results from the override and the parts that splitEntry returned.
func (o *override) join(b, email, rest []byte) []byte {
	_, tail := cutKeywords(rest)
	return append(joinEntry(b, email, o.modseq, o.flags, o.keywords), tail...)
}

// entryChanges gives entries of a mailbox new flags, in UID order, and notes their change.
type entryChanges struct {
	b       *batch
	to      kv.Batch // where entries and notes go
	mb      *storepb.Mailbox
	account uint64
	modseq  uint64 // of the change
	entries []byte // the beginning of their keys, with room for the rest
	notes   []byte
	events  *eventWriter

	overrides   *overrideWriter
	mayOverride bool

	pending []changedEntry
	values  []byte     // of pending
	old     []oldNotes // of pending, which go
	torn    bool       // the next note does not follow on the last one
	changed uint64     // entries
	more    growth     // of their keywords
}

type changedEntry struct {
	uid      store.UID
	from, to int // its value, in values
}

// oldNotes are notes of one mod-sequence between which there are no others.
type oldNotes struct {
	modseq   uint64
	from, to int // in pending
}

const (
	// bulkEntries is from how many entries on a batch does not remember them.
	bulkEntries = 64
	// pendingBytes is how much is collected before it goes to the batch.
	pendingBytes = 1 << 20
	// rangeNotes is from how many notes in a row on they are deleted as a range, which costs readers something until it is compacted.
	rangeNotes = 1000
)

// changeEntries begins a change of up to n entries.
func (b *batch) changeEntries(account uint64, mb *storepb.Mailbox, n int) (*entryChanges, error) {
	w := &entryChanges{b: b, to: b.Batch, mb: mb, account: account, modseq: mb.HighestModseq + 1, entries: key(tabEntry, account, mb.Id), notes: key(tabChange, account, mb.Id)}
	w.events, w.overrides = b.eventsOf(account), b.overrides(account, mb.Id)
	w.mayOverride = b.cmd.Version >= store.FormatGuards && n >= minOverrideEntries
	if n < bulkEntries {
		return w, nil
	}
	var err error
	for _, prefix := range [][]byte{w.entries, w.notes} {
		if w.to, err = kv.Bulk(b.Batch, prefix, after(prefix)); err != nil {
			return nil, err
		}
	}
	return w, nil
}

// leave says that an entry's record and note stay as they are. The next note does not follow on the last one where entries lie between them, or where this entry's note does.
func (w *entryChanges) leave(c storedEntry) {
	w.torn = w.torn || c.apart || len(w.old) > 0 && w.old[len(w.old)-1].modseq == c.storedModseq
}

// set applies a change to an entry.
func (w *entryChanges) set(c storedEntry, change *flagChange) (err error) {
	if c.raw == nil {
		if c.raw, err = w.to.Get(entryKey(w.account, w.mb.Id, c.uid)); err != nil {
			return fmt.Errorf("read entry %d of mailbox %d: %w", c.uid, w.mb.Id, err)
		}
	}
	email, _, _, rest, err := splitEntry(c.raw)
	before, _ := cutKeywords(rest)
	keywords, ok := change.onKeywords(before)
	if err != nil || !ok {
		return fmt.Errorf("entry %d of mailbox %d does not decode", c.uid, w.mb.Id)
	}
	now := override{modseq: w.modseq, flags: newSystemFlags(c.flags, change.op), keywords: keywords.encoded}
	if now.flags == c.flags && bytes.Equal(now.keywords, before) {
		w.leave(c)
		return nil
	}
	w.record(c, email, now.flags, keywords.growthBytes)
	overridden := false
	switch {
	case w.mayOverride && max(len(before), len(now.keywords)) <= maxOverrideKeywordBytes:
		overridden, err = w.overrides.replace(c.uid, &now)
	case c.storedModseq != c.modseq:
		err = w.overrides.remove(c.uid)
	}
	if err != nil || overridden {
		w.leave(c)
		return err
	}
	from := len(w.values)
	w.values = now.join(w.values, email, rest)
	return w.rewrite(c, from)
}

// record enters a change into the mailbox's counts, the account's usage and its journal.
func (w *entryChanges) record(c storedEntry, email []byte, flags uint32, growthBytes int64) {
	count(w.mb, &storepb.Entry{Flags: c.flags}, -1)
	count(w.mb, &storepb.Entry{Flags: flags}, 1)
	id, _ := protowire.ConsumeVarint(email[min(1, len(email)):]) // behind tagEmail
	w.events.flags(w.mb.Id, c.uid, id, c.flags, flags)
	w.more.overhead += growthBytes
	w.changed++
}

// rewrite queues an entry whose new value stands at the end of values.
func (w *entryChanges) rewrite(c storedEntry, from int) error {
	at := len(w.pending)
	w.pending = append(w.pending, changedEntry{c.uid, from, len(w.values)})
	if n := len(w.old); n > 0 && !w.torn && !c.apart && w.old[n-1].modseq == c.storedModseq {
		w.old[n-1].to++
	} else {
		w.old = append(w.old, oldNotes{c.storedModseq, at, at + 1})
	}
	w.torn = false
	if len(w.values) < pendingBytes {
		return nil
	}
	return w.write()
}

// write hands over what was collected.
func (w *entryChanges) write() error {
	note := func(modseq uint64, uid store.UID) []byte {
		return binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(w.notes, modseq), uint32(uid))
	}
	for _, o := range w.old {
		if o.to-o.from >= rangeNotes {
			// Notes of one mod-sequence are of one command, so those of expunged messages are not among them.
			first, last := slices.Clone(note(o.modseq, w.pending[o.from].uid)), note(o.modseq, w.pending[o.to-1].uid)
			if err := w.to.DeleteRange(first, append(last, 0)); err != nil {
				return err
			}
			continue
		}
		for _, e := range w.pending[o.from:o.to] {
			if err := w.to.Delete(note(o.modseq, e.uid)); err != nil {
				return err
			}
		}
	}
	for _, e := range w.pending {
		if err := w.to.Set(note(w.modseq, e.uid), []byte{changeFlags}); err != nil {
			return err
		}
	}
	for _, e := range w.pending {
		if err := w.to.Set(binary.BigEndian.AppendUint32(w.entries, uint32(e.uid)), w.values[e.from:e.to]); err != nil {
			return err
		}
	}
	w.pending, w.values, w.old = w.pending[:0], w.values[:0], w.old[:0]
	return nil
}

// finish writes the rest, and the mailbox if it changed.
func (w *entryChanges) finish() error {
	if err := w.write(); err != nil || w.changed == 0 {
		return err
	}
	if err := w.overrides.finish(); err != nil {
		return err
	}
	if err := w.b.grow(w.account, w.more); err != nil {
		return err
	}
	w.mb.HighestModseq = w.modseq
	return w.b.saveMailbox(w.account, w.mb)
}
