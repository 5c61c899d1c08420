package state

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/storepb"
)

// rawEntry is an entry as it is stored. It is valid until the function that received it returns.
type rawEntry struct {
	uid      store.UID
	first    bool // no entry came before it in the same range of UIDs
	raw      []byte
	override *override // nil: raw is current
}

// walkEntries calls f for the entries of a mailbox that are in a set, in UID order, until f returns
// false or an error. Every reader of flags goes through here, so that none misses an override.
func walkEntries(r kv.Reader, account, mailbox uint64, uids store.UIDSet, f func(*rawEntry) (bool, error)) error {
	if len(uids) == 0 {
		return nil
	}
	newest, err := newestOverride(r, account, mailbox)
	if err != nil {
		return err
	}
	if newest == 0 {
		return walkRawEntries(r, account, mailbox, uids, f)
	}
	overrides := overrideCursor{r: r, account: account, mailbox: mailbox}
	return walkRawEntries(r, account, mailbox, uids, func(e *rawEntry) (bool, error) {
		if err := overrides.seek(e.uid); err != nil {
			return false, err
		}
		e.override = overrides.row.at(e.uid)
		return f(e)
	})
}

// walkRawEntries is walkEntries without overrides, for a set that is not empty.
func walkRawEntries(r kv.Reader, account, mailbox uint64, uids store.UIDSet, f func(*rawEntry) (bool, error)) error {
	first, last := uids[0].First, uids[len(uids)-1].Last
	if first == last {
		// An iterator would seek in every level of the store, and make a batch write out all that it combines.
		raw, err := r.Get(entryKey(account, mailbox, first))
		if errors.Is(err, kv.ErrNotFound) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("read entry %d of mailbox %d: %w", first, mailbox, err)
		}
		_, err = f(&rawEntry{uid: first, first: true, raw: raw})
		return err
	}
	it, err := r.Iter(entryKey(account, mailbox, first), append(entryKey(account, mailbox, last), 0))
	if err != nil {
		return err
	}
	defer it.Close()
	prefix := key(tabEntry, account, mailbox)
	var e rawEntry
	for _, span := range uids {
		e.first = true
		for ok := it.SeekGE(binary.BigEndian.AppendUint32(prefix, uint32(span.First))); ok; ok = it.Next() {
			if e.uid = store.UID(binary.BigEndian.Uint32(it.Key()[len(prefix):])); e.uid > span.Last {
				break
			}
			e.raw = it.Value()
			if more, err := f(&e); err != nil || !more {
				return err
			}
			e.first = false
		}
		if err := it.Err(); err != nil {
			return fmt.Errorf("read the entries of mailbox %d: %w", mailbox, err)
		}
	}
	return nil
}

// eachEntryIn is walkEntries with decoded, current entries.
func eachEntryIn(r kv.Reader, account, mailbox uint64, uids store.UIDSet, d *entryDecoder, f func(store.UID, *storepb.Entry) bool) error {
	return walkEntries(r, account, mailbox, uids, func(stored *rawEntry) (bool, error) {
		e, err := d.decode(stored.raw)
		if err != nil {
			return false, fmt.Errorf("decode entry %d of mailbox %d: %w", stored.uid, mailbox, err)
		}
		stored.override.applyTo(e)
		return f(stored.uid, e), nil
	})
}

// eachEntry is eachEntryIn for one range. f may keep the entries.
func eachEntry(r kv.Reader, account, mailbox uint64, uids store.UIDRange, f func(store.UID, *storepb.Entry) bool) error {
	return eachEntryIn(r, account, mailbox, store.UIDSet{uids}, &entryDecoder{}, f)
}
