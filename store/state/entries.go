package state

import (
	"encoding/binary"
	"errors"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/kv"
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
}

// whole is a chosen entry with its keywords. It is the caller's to change.
func (b *batch) whole(account, mailbox uint64, c chosen) (*storepb.Entry, error) {
	if !c.keywords {
		return proto.CloneOf(c.entry), nil
	}
	e := &storepb.Entry{}
	return e, must(b, entryKey(account, mailbox, c.uid), e)
}

// choose reads the entries of a mailbox that are in a set, in UID order. Nothing is changed before it has found all of them, so a command
// over MaxMessages is refused as a whole.
func (b *batch) choose(account, mailbox uint64, uids store.UIDSet) ([]chosen, *storepb.Result, error) {
	var list []chosen
	res, err := b.eachStored(account, mailbox, uids, func(uid store.UID, _ bool, raw []byte) error {
		e := &storepb.Entry{}
		if err := proto.Unmarshal(raw, e); err != nil {
			return fmt.Errorf("decode an entry: %w", err)
		}
		c := chosen{uid, e, len(raw), len(e.Keywords) > 0, keywordWeight(e.Keywords)}
		e.Keywords = nil
		list = append(list, c)
		return nil
	})
	return list, res, err
}

// eachStored calls f for the entries of a mailbox that are in a set, as they are stored, in UID order; first tells that none came before it in the same
// range of UIDs. It refuses the entry after MaxMessages, and a set of more ranges: to look for each costs something, also where there is none.
func (b *batch) eachStored(account, mailbox uint64, uids store.UIDSet, f func(uid store.UID, first bool, raw []byte) error) (*storepb.Result, error) {
	if len(uids) > MaxMessages {
		return refuse(store.ErrTooLarge, "the UID set has %d ranges; the limit is %d", len(uids), MaxMessages), nil
	}
	if len(uids) == 0 {
		return nil, nil
	}
	if uid := uids[0].First; len(uids) == 1 && uid == uids[0].Last {
		// Most commands. An iterator would seek in every level of the store, and make the batch write out all that it combines.
		raw, err := b.Get(entryKey(account, mailbox, uid))
		if errors.Is(err, kv.ErrNotFound) {
			return nil, nil
		}
		if err != nil {
			return nil, fmt.Errorf("read entry %d of mailbox %d: %w", uid, mailbox, err)
		}
		return nil, f(uid, true, raw)
	}
	prefix := key(tabEntry, account, mailbox)
	it, err := b.Iter(entryKey(account, mailbox, uids[0].First), after(prefix))
	if err != nil {
		return nil, err
	}
	defer it.Close()
	count := 0
	for _, r := range uids {
		first := true
		for ok := it.SeekGE(entryKey(account, mailbox, r.First)); ok; ok = it.Next() {
			uid := store.UID(binary.BigEndian.Uint32(it.Key()[len(prefix):]))
			if uid > r.Last {
				break
			}
			if count++; count > MaxMessages {
				return refuse(store.ErrTooLarge, "one command cannot affect more than %d messages", MaxMessages), nil
			}
			if err := f(uid, first, it.Value()); err != nil {
				return nil, err
			}
			first = false
		}
		if err := it.Err(); err != nil {
			return nil, fmt.Errorf("read the entries of mailbox %d: %w", mailbox, err)
		}
	}
	return nil, nil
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
