package state

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/storepb"
)

// Who reads another account's mailbox has \Seen of his own there: what one has read is still new to the others. It is kept as a bit for each UID, beside
// the entries, whose \Seen is the owner's. A change of it gives the message a new mod-sequence like any other change, so that the reader's other sessions
// learn of it; the other readers are told flags that they know. The bits of expunged messages stay, for a UID is never used again.

// seenRow is how many UIDs stand in one value.
const seenRow = 1024

// seenBits are the UIDs of one row that somebody has read.
type seenBits [seenRow / 8]byte

func (s *seenBits) has(uid store.UID) bool { return s[uid%seenRow/8]&(1<<(uid%8)) != 0 }

func (s *seenBits) put(uid store.UID, seen bool) {
	if seen {
		s[uid%seenRow/8] |= 1 << (uid % 8)
	} else {
		s[uid%seenRow/8] &^= 1 << (uid % 8)
	}
}

func seenKey(reader, account, mailbox uint64, row uint32) []byte {
	return key(tabSeen, reader, account, mailbox, row)
}

func loadSeen(r kv.Reader, reader, account, mailbox uint64, row uint32) (*seenBits, error) {
	s := &seenBits{}
	raw, err := r.Get(seenKey(reader, account, mailbox, row))
	if errors.Is(err, kv.ErrNotFound) {
		return s, nil
	}
	if err != nil || len(raw) != len(s) {
		return nil, fmt.Errorf("read what account %d has seen of mailbox %d: %d bytes: %w", reader, mailbox, len(raw), errors.Join(err))
	}
	copy(s[:], raw)
	return s, nil
}

// seenWriter changes what one reader has seen of one mailbox, row by row. finish writes the last row.
type seenWriter struct {
	b                        *batch
	reader, account, mailbox uint64
	row                      uint32
	bits                     *seenBits // nil: no row is read
	dirty, full              bool
	room                     *int // for more readers of the account's mailboxes, shared by the writers of one command; below 0: not counted yet
}

// seen begins a change. Beyond the bound for all readers of an account's mailboxes, what another one has read is not kept.
func (b *batch) seen(reader, account, mailbox uint64) *seenWriter {
	room := -1
	return &seenWriter{b: b, reader: reader, account: account, mailbox: mailbox, room: &room}
}

func (w *seenWriter) at(uid store.UID) (*seenBits, error) {
	row := uint32(uid) / seenRow
	if w.bits != nil && w.row == row {
		return w.bits, nil
	}
	if err := w.finish(); err != nil {
		return nil, err
	}
	var err error
	w.row = row
	w.bits, err = loadSeen(w.b, w.reader, w.account, w.mailbox, row)
	return w.bits, err
}

func (w *seenWriter) put(uid store.UID, seen bool) error {
	s, err := w.at(uid)
	if err != nil || s.has(uid) == seen {
		return err
	}
	s.put(uid, seen)
	w.dirty = true
	return nil
}

func (w *seenWriter) finish() error {
	if !w.dirty || w.full {
		return nil
	}
	w.dirty = false
	k := key(tabReader, w.account, w.mailbox, w.reader)
	if known, err := has(w.b, k); err != nil {
		return err
	} else if !known {
		if there, err := w.mayBegin(); err != nil || !there {
			w.full = true
			return err
		}
		if err := w.b.Set(k, nil); err != nil {
			return err
		}
	}
	return w.b.Set(seenKey(w.reader, w.account, w.mailbox, w.row), slices.Clone(w.bits[:]))
}

// mayBegin tells whether somebody can have read something in one more mailbox of the account: who was removed meanwhile cannot.
func (w *seenWriter) mayBegin() (bool, error) {
	if there, err := has(w.b, key(tabAccount, w.reader)); err != nil || !there {
		return false, err
	}
	if *w.room < 0 {
		prefix := key(tabReader, w.account)
		have, err := keysOf(w.b, prefix, after(prefix), maxReaders)
		if err != nil {
			return false, err
		}
		*w.room = maxReaders - len(have)
	}
	if *w.room == 0 {
		return false, nil
	}
	*w.room--
	return true, nil
}

// storeFlagsAs is storeFlags for somebody who is not the owner: \Seen is his own, and what he may not change stays as it is.
func (b *batch) storeFlagsAs(op *storepb.StoreFlags, mb *storepb.Mailbox, uids store.UIDSet, keywords []string) (*storepb.Result, error) {
	list, res, err := b.choose(op.Account, mb.Id, uids)
	if res != nil || err != nil {
		return res, err
	}
	added, sum := int(keywordWeight(keywords)), 0
	for _, c := range list {
		sum += min(c.bytes+added, max(c.bytes, maxEntryBytes))
	}
	if res := b.checkWrittenBytes(sum); res != nil {
		return res, nil
	}
	may := flagsOf(store.Rights(op.Rights))
	seen, overrides := b.seen(op.Reader, op.Account, mb.Id), b.overrides(op.Account, mb.Id)
	next, changed := mb.HighestModseq+1, uint64(0)
	var modified store.UIDSet
	var more growth
	for _, c := range list {
		if op.HasUnchangedSince && max(c.entry.Modseq, mb.ResyncModseq) > op.UnchangedSince {
			modified.Add(c.uid)
			continue
		}
		e, err := b.whole(op.Account, mb.Id, c)
		if err != nil {
			return nil, err
		}
		row, err := seen.at(c.uid)
		if err != nil {
			return nil, err
		}
		owners := e.Flags & uint32(store.FlagSeen)
		was := e.Flags &^ uint32(store.FlagSeen)
		if row.has(c.uid) {
			was |= uint32(store.FlagSeen)
		}
		e.Flags = was
		flags, kw := newFlags(e, op, keywords)
		flags = flags&may | was&^may
		if !store.Rights(op.Rights).Has(store.RightWrite) {
			kw = e.Keywords
		}
		if flags == was && slices.Equal(kw, e.Keywords) {
			continue
		}
		if err := seen.put(c.uid, flags&uint32(store.FlagSeen) != 0); err != nil {
			return nil, err
		}
		e.Flags = was&^uint32(store.FlagSeen) | owners
		count(mb, e, -1)
		if err := b.supersede(c, overrides); err != nil {
			return nil, err
		}
		more.overhead += keywordWeight(kw) - keywordWeight(e.Keywords)
		e.Flags, e.Keywords, e.Modseq = flags&^uint32(store.FlagSeen)|owners, kw, next
		count(mb, e, 1)
		changed++
		b.eventsOf(op.Account).flags(mb.Id, c.uid, e.Email, was, flags)
		if err := b.Set(changeKey(op.Account, mb.Id, next, c.uid), []byte{changeFlags}); err != nil {
			return nil, err
		}
		if err := b.save(entryKey(op.Account, mb.Id, c.uid), e); err != nil {
			return nil, err
		}
	}
	if err := errors.Join(seen.finish(), overrides.finish(), b.grow(op.Account, more)); err != nil {
		return nil, err
	}
	if changed > 0 {
		mb.HighestModseq = next
		if err := b.saveMailbox(op.Account, mb); err != nil {
			return nil, err
		}
	}
	return &storepb.Result{Modseq: mb.HighestModseq, Uids: store.PackUIDs(modified), Count: changed}, nil
}

// markSeen notes that a reader has read a message that he put into another's mailbox.
func (b *batch) markSeen(reader, account, mailbox uint64, uid store.UID) error {
	w := b.seen(reader, account, mailbox)
	if err := w.put(uid, true); err != nil {
		return err
	}
	return w.finish()
}

// limit leaves out of a copy what its maker may not set in the destination, and the owner's \Seen where the owner is another one there.
func (how copying) limit(e *storepb.Entry) {
	if how.rights != 0 {
		e.Flags &= flagsOf(store.Rights(how.rights)) | uint32(store.FlagSeen)
	}
	if how.dropsKeywords() {
		e.Keywords = nil
	}
	if how.from != how.to {
		e.Flags &^= uint32(store.FlagSeen)
	}
}

// maxSeenCopied bounds, for one command, the messages times the readers whose \Seen goes along. Above it copies are new to all but who made them.
const maxSeenCopied = 1 << 20

// copySeen makes copies as read as their originals: for everybody where they stay with their owner, else for who made them.
func (b *batch) copySeen(how copying, src, dst *storepb.Mailbox, list []chosen, placed []*storepb.PlacedMessage) error {
	readers := []uint64{how.reader}
	if how.from == how.to {
		prefix := key(tabReader, how.from, src.Id)
		keys, err := keysOf(b, prefix, after(prefix), maxReaders)
		if err != nil || len(keys) == 0 {
			return err
		}
		if len(keys)*len(list) <= maxSeenCopied {
			readers = readers[:0]
			for _, k := range keys {
				readers = append(readers, binary.BigEndian.Uint64(k[len(prefix):]))
			}
		}
	}
	room := -1
	for _, reader := range readers {
		if reader == how.from && how.from == how.to || reader == how.reader && how.rights != 0 && !store.Rights(how.rights).Has(store.RightSeen) {
			continue
		}
		was, now := b.seen(reader, how.from, src.Id), b.seen(reader, how.to, dst.Id)
		now.room = &room
		for i, c := range list {
			seen := c.entry.Flags&uint32(store.FlagSeen) != 0
			if reader != how.from {
				row, err := was.at(c.uid)
				if err != nil {
					return err
				}
				seen = row.has(c.uid)
			}
			if !seen {
				continue
			}
			if err := b.copyIsSeen(now, dst, store.UID(placed[i].Uid)); err != nil {
				return err
			}
		}
		if err := now.finish(); err != nil {
			return err
		}
	}
	return nil
}

// copyIsSeen marks a copy that was just made.
func (b *batch) copyIsSeen(w *seenWriter, dst *storepb.Mailbox, uid store.UID) error {
	if w.reader != w.account {
		return w.put(uid, true)
	}
	e := &storepb.Entry{}
	if err := must(b, entryKey(w.account, dst.Id, uid), e); err != nil {
		return err
	}
	count(dst, e, -1)
	e.Flags |= uint32(store.FlagSeen)
	count(dst, e, 1)
	return b.save(entryKey(w.account, dst.Id, uid), e)
}

// flagsOf are the system flags that rights allow to change (RFC 4314 §4).
func flagsOf(r store.Rights) uint32 {
	flags := store.Flags(0)
	if r.Has(store.RightSeen) {
		flags |= store.FlagSeen
	}
	if r.Has(store.RightDeleteMessages) {
		flags |= store.FlagDeleted
	}
	if r.Has(store.RightWrite) {
		flags |= store.AllFlags &^ (store.FlagSeen | store.FlagDeleted)
	}
	return uint32(flags)
}

// fewSeenRows are deleted one by one, for each deleted range slows down the reads that follow. More go as a range: there is no bound to them.
const fewSeenRows = 16

// dropSeen takes along what others have read of a mailbox that ends.
func (b *batch) dropSeen(account, mailbox uint64) error {
	prefix := key(tabReader, account, mailbox)
	readers, err := keysOf(b, prefix, after(prefix), maxReaders)
	if err != nil {
		return err
	}
	var ranges [][]byte
	for _, reader := range readers {
		his := key(tabSeen, binary.BigEndian.Uint64(reader[len(prefix):]), account, mailbox)
		rows, err := keysOf(b, his, after(his), fewSeenRows+1)
		if err != nil {
			return err
		}
		if len(rows) > fewSeenRows {
			ranges, rows = append(ranges, his), nil
		}
		for _, k := range append(rows, reader) {
			if err := b.Delete(k); err != nil {
				return err
			}
		}
	}
	for _, his := range ranges {
		if err := b.DeleteRange(his, after(his)); err != nil {
			return err
		}
	}
	return nil
}

// dropReader takes along what an account that ends has read of others' mailboxes.
func (b *batch) dropReader(reader uint64) error {
	prefix := key(tabSeen, reader)
	for from := prefix; ; {
		k, err := keysOf(b, from, after(prefix), 1)
		if err != nil {
			return err
		}
		if len(k) == 0 {
			return b.DeleteRange(prefix, after(prefix))
		}
		of := k[0][len(prefix):]
		account, mailbox := binary.BigEndian.Uint64(of), binary.BigEndian.Uint64(of[8:])
		if err := b.Delete(key(tabReader, account, mailbox, reader)); err != nil {
			return err
		}
		from = after(key(tabSeen, reader, account, mailbox))
	}
}

// Seen reads what a reader has seen of another account's mailbox, and answers for its messages.
func (v *View) Seen(reader, owner store.AccountID, m store.MailboxID) (func(store.UID) bool, error) {
	rows := map[uint32]*seenBits{}
	err := each(v, key(tabSeen, uint64(reader), uint64(owner), uint64(m)), func(rest, raw []byte) (bool, error) {
		row := &seenBits{}
		if len(raw) != len(row) || len(rest) != 4 {
			return false, store.Errorf(store.ErrInvalid, "what account %d has seen of mailbox %d: %d bytes", reader, m, len(raw))
		}
		copy(row[:], raw)
		rows[binary.BigEndian.Uint32(rest)] = row
		return true, nil
	})
	return func(uid store.UID) bool {
		row := rows[uint32(uid)/seenRow]
		return row != nil && row.has(uid)
	}, err
}

// UnseenBy counts the messages of another account's mailbox that a reader has not seen. It reads where messages are, and not what.
func (v *View) UnseenBy(reader, owner store.AccountID, m store.MailboxID) (unseen uint32, err error) {
	seen, err := v.Seen(reader, owner, m)
	if err != nil {
		return 0, err
	}
	err = each(v, key(tabEntry, uint64(owner), uint64(m)), func(rest, _ []byte) (bool, error) {
		if !seen(store.UID(binary.BigEndian.Uint32(rest))) {
			unseen++
		}
		return true, nil
	})
	return unseen, err
}
