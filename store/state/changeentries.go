package state

import (
	"encoding/binary"
	"fmt"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/storepb"
)

// People mark whole folders as read: one command changes thousands of entries, on every node, while all other commands wait. So entries are not decoded
// for that, but copied but for two of their numbers; they go around what a batch remembers; and all keys of a kind are written in their order, which
// is cheap for the store.

// storedEntry is an entry as it is stored, and what a change of flags must know of it.
type storedEntry struct {
	uid    store.UID
	apart  bool // entries may lie between it and the one before it in a list
	flags  uint32
	modseq uint64
	raw    []byte // nil for one with keywords: of 20,000 entries these may be 130 MB, so it is read again
}

// chooseStored is choose for a change of flags.
func (b *batch) chooseStored(account, mailbox uint64, uids store.UIDSet, keywords []string) ([]storedEntry, *storepb.Result, error) {
	more := int(keywordWeight(keywords))
	var list []storedEntry
	var slab []byte // holds the copies of many entries
	written := 0
	res, err := b.eachStored(account, mailbox, uids, func(uid store.UID, first bool, raw []byte) error {
		written += min(len(raw)+more, max(len(raw), maxEntryBytes))
		_, modseq, flags, rest, err := splitEntry(raw)
		if err != nil {
			return fmt.Errorf("decode entry %d of mailbox %d: %w", uid, mailbox, err)
		}
		c := storedEntry{uid: uid, apart: first, flags: flags, modseq: modseq}
		if len(rest) == 0 || rest[0] != tagKeywords {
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
	w.events = b.eventsOf(account)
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

// leave says that an entry stays as it is. The next note does not follow on the last one where entries lie between them, or where this entry's note does.
func (w *entryChanges) leave(c storedEntry) {
	w.torn = w.torn || c.apart || len(w.old) > 0 && w.old[len(w.old)-1].modseq == c.modseq
}

// setFlags gives an entry without keywords other flags.
func (w *entryChanges) setFlags(c storedEntry, flags uint32) error {
	if flags == c.flags {
		w.leave(c)
		return nil
	}
	email, _, _, rest, err := splitEntry(c.raw)
	if err != nil {
		return err
	}
	from := len(w.values)
	w.values = joinEntry(w.values, email, w.modseq, flags, rest)
	return w.add(c, flags, from)
}

// setAll gives an entry other flags and keywords, as change says.
func (w *entryChanges) setAll(c storedEntry, change func(*storepb.Entry) (uint32, []string)) error {
	raw := c.raw
	if raw == nil {
		var err error
		if raw, err = w.to.Get(entryKey(w.account, w.mb.Id, c.uid)); err != nil {
			return fmt.Errorf("read entry %d of mailbox %d: %w", c.uid, w.mb.Id, err)
		}
	}
	e := &storepb.Entry{}
	if err := proto.Unmarshal(raw, e); err != nil {
		return fmt.Errorf("decode entry %d of mailbox %d: %w", c.uid, w.mb.Id, err)
	}
	flags, keywords := change(e)
	if flags == e.Flags && slices.Equal(keywords, e.Keywords) {
		w.leave(c)
		return nil
	}
	w.more.overhead += keywordWeight(keywords) - keywordWeight(e.Keywords)
	e.Flags, e.Keywords, e.Modseq = flags, keywords, w.modseq
	from := len(w.values)
	var err error
	if w.values, err = marshal.MarshalAppend(w.values, e); err != nil {
		return fmt.Errorf("encode entry %d of mailbox %d: %w", c.uid, w.mb.Id, err)
	}
	return w.add(c, flags, from)
}

// add takes over an entry whose new value stands in values.
func (w *entryChanges) add(c storedEntry, flags uint32, from int) error {
	count(w.mb, &storepb.Entry{Flags: c.flags}, -1)
	count(w.mb, &storepb.Entry{Flags: flags}, 1)
	email, _ := protowire.ConsumeVarint(w.values[from+1:]) // behind tagEmail
	w.events.flags(w.mb.Id, c.uid, email, c.flags, flags)
	at := len(w.pending)
	w.pending = append(w.pending, changedEntry{c.uid, from, len(w.values)})
	if n := len(w.old); n > 0 && !w.torn && !c.apart && w.old[n-1].modseq == c.modseq {
		w.old[n-1].to++
	} else {
		w.old = append(w.old, oldNotes{c.modseq, at, at + 1})
	}
	w.torn = false
	w.changed++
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
	if err := w.b.grow(w.account, w.more); err != nil {
		return err
	}
	w.mb.HighestModseq = w.modseq
	return w.b.saveMailbox(w.account, w.mb)
}
