package state

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// selected finds a mailbox and the UIDs that a command is about, of those that were given out until now.
func (b *batch) selected(account, mailbox uint64, packed []byte) (*storepb.Mailbox, store.UIDSet, *storepb.Result, error) {
	mb, err := b.mailbox(account, mailbox)
	if err != nil {
		return nil, nil, nil, err
	}
	if mb == nil {
		return nil, nil, refuse(store.ErrNotFound, "there is no such mailbox"), nil
	}
	uids, err := store.UnpackUIDs(packed)
	if err != nil {
		return nil, nil, refuse(store.ErrInvalid, "invalid UID set"), nil
	}
	return mb, below(uids, mb.UidNext), nil, nil
}

// below cuts a set at the next UID, which a command that copies into the same mailbox gives out while it goes through the set.
func below(uids store.UIDSet, next uint32) store.UIDSet {
	for i, r := range uids {
		if uint32(r.First) >= next {
			return uids[:i]
		}
		if uint32(r.Last) >= next {
			uids[i].Last = store.UID(next - 1)
			return uids[:i+1]
		}
	}
	return uids
}

// everyUID is the set of the UIDs that a mailbox has given out.
func everyUID(mb *storepb.Mailbox) store.UIDSet {
	if mb.UidNext <= 1 {
		return nil
	}
	return store.UIDSet{{First: 1, Last: store.UID(mb.UidNext - 1)}}
}

// chosen is an entry that a command is about, without its keywords: of 20,000 entries these may be 130 MB.
type chosen struct {
	uid      store.UID
	entry    *storepb.Entry
	bytes    int  // of the whole entry, as it is stored
	keywords bool // it has some

	keywordBytes int64 // their weight

	storedModseq uint64   // as in storedEntry
	overridden   []string // the keywords, if the entry has an override
}

func (c chosen) hasOverride() bool { return c.storedModseq != c.entry.Modseq }

// whole is a chosen entry with its keywords. It is the caller's to change.
func (b *batch) whole(account, mailbox uint64, c chosen) (*storepb.Entry, error) {
	if !c.keywords || c.hasOverride() {
		e := proto.CloneOf(c.entry)
		e.Keywords = slices.Clone(c.overridden)
		return e, nil
	}
	e := &storepb.Entry{}
	return e, must(b, entryKey(account, mailbox, c.uid), e)
}

// choose reads the entries of a mailbox that are in a set, in UID order. Nothing is changed before it has found all of them, so a command
// over MaxMessages is refused as a whole.
func (b *batch) choose(account, mailbox uint64, uids store.UIDSet) ([]chosen, *storepb.Result, error) {
	var list []chosen
	res, err := b.eachStored(account, mailbox, uids, func(stored storedEntry) error {
		e := &storepb.Entry{}
		if err := proto.Unmarshal(stored.raw, e); err != nil {
			return fmt.Errorf("decode an entry: %w", err)
		}
		c := chosen{uid: stored.uid, entry: e, bytes: len(stored.raw), keywords: len(e.Keywords) > 0, keywordBytes: keywordWeight(e.Keywords), storedModseq: stored.storedModseq}
		if c.hasOverride() {
			c.overridden = e.Keywords
		}
		e.Keywords = nil
		list = append(list, c)
		return nil
	})
	return list, res, err
}

// storedEntry is an encoded entry with its override applied.
type storedEntry struct {
	uid    store.UID
	apart  bool // entries may lie between it and the one before it in a list
	flags  uint32
	modseq uint64
	// storedModseq is the mod-sequence in the entry's own record and in the key of its note. It is
	// lower than modseq if the entry has an override.
	storedModseq uint64
	raw          []byte
}

// eachStored calls f for the entries of a mailbox that are in a set, in UID order. Their bytes are
// valid until f returns. It refuses the entry after MaxMessages, and a set of more ranges than that:
// each range costs a seek, even if it is empty.
func (b *batch) eachStored(account, mailbox uint64, uids store.UIDSet, f func(storedEntry) error) (res *storepb.Result, err error) {
	if len(uids) > MaxMessages {
		return refuse(store.ErrTooLarge, "the UID set has %d ranges; the limit is %d", len(uids), MaxMessages), nil
	}
	count := 0
	var joined []byte
	err = walkEntries(b, account, mailbox, uids, func(e *rawEntry) (bool, error) {
		if count++; count > MaxMessages {
			res = refuse(store.ErrTooLarge, "one command cannot affect more than %d messages", MaxMessages)
			return false, nil
		}
		email, modseq, flags, rest, err := splitEntry(e.raw)
		if err != nil {
			return false, fmt.Errorf("decode entry %d of mailbox %d: %w", e.uid, mailbox, err)
		}
		c := storedEntry{uid: e.uid, apart: e.first, flags: flags, modseq: modseq, storedModseq: modseq, raw: e.raw}
		if e.override != nil {
			joined = e.override.join(joined[:0], email, rest)
			c.flags, c.modseq, c.raw = e.override.flags, e.override.modseq, joined
		}
		return true, f(c)
	})
	return res, err
}

// checkWritten refuses a command that would write more than MaxWrittenBytes of entries. A command of an older version was applied by the programs of
// its time, whatever it writes.
func (b *batch) checkWritten(list []chosen) *storepb.Result {
	sum := 0
	for _, c := range list {
		sum += c.bytes
	}
	return b.checkWrittenBytes(sum)
}

func (b *batch) checkWrittenBytes(sum int) *storepb.Result {
	if b.cmd.Version < store.FormatWriteLimits || sum <= MaxWrittenBytes {
		return nil
	}
	return refuse(store.ErrTooLarge, "the flags of so many messages take over %d MiB", MaxWrittenBytes>>20)
}
