package textindex

import (
	"slices"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/kv"
)

// mergeFactor is how many times larger a block must become for a merge to be worth it. Mail that
// arrives one message at a time is thus in blocks of 1, 8, 64 and finally 192 messages. The words
// of a message are copied three times, and the message itself is read once.
const mergeFactor = 8

// worthMerging reports whether blocks of total messages should become one, given the largest.
func worthMerging(total, largest int) bool {
	return total >= mergeFactor*largest || total >= 2*largest && total >= maxMessages*3/4
}

// mergeTail copies the small last blocks of a mailbox into w.block, if they should be merged with
// the new messages. It returns their first UIDs.
func (w *worker) mergeTail(box []byte, newMessages int) (merged []store.UID, err error) {
	tail, err := w.tailToMerge(box, newMessages)
	if err != nil {
		return nil, err
	}
	for _, list := range slices.Backward(tail) {
		if err := w.copyBlock(box, list, func(store.UID) bool { return true }); err != nil {
			return nil, err
		}
		merged = append(merged, list.uids[0])
	}
	return merged, nil
}

// tailToMerge returns the longest run of last blocks that is worth merging, the last block first.
func (w *worker) tailToMerge(box []byte, newMessages int) ([]listed, error) {
	var tail []listed
	total, largest, wordBytes, worth := newMessages, 0, 0, 0
	err := w.blocksBefore(w.db, box, ^store.UID(0), func(list listed) bool {
		total, largest, wordBytes = total+len(list.uids), max(largest, len(list.uids)), wordBytes+list.wordBytes
		if total > maxMessages || wordBytes > maxBlockBytes/2 {
			return false
		}
		if tail = append(tail, list); worthMerging(total, largest) {
			worth = len(tail)
		}
		return true
	})
	return tail[:worth], err
}

// blocksBefore calls f for the blocks that begin before a UID, the last one first, until f returns false.
func (x *Index) blocksBefore(r kv.Reader, box []byte, uid store.UID, f func(listed) bool) error {
	it, err := r.Iter(blockKey(box, sectionMessages, 0), blockKey(box, sectionMessages, uid))
	if err != nil {
		return err
	}
	defer it.Close()
	for ok := it.Last(); ok; ok = it.Prev() {
		raw, err := x.codec.dec.DecodeAll(it.Value(), nil)
		if err != nil {
			return err
		}
		if list, err := readMessages(raw); err != nil || !f(list) {
			return err
		}
	}
	return it.Err()
}

// copyBlock appends the messages of a stored block that are to be kept to w.block.
func (w *worker) copyBlock(box []byte, list listed, keep func(store.UID) bool) error {
	b, first := &w.block, list.uids[0]
	var kept places
	var to [maxMessages]int // the new places of the kept messages
	for i, uid := range list.uids {
		if !keep(uid) {
			continue
		}
		kept.add(i)
		if to[i] = b.addMessage(uid, list.bytes[i]); list.open.has(i) {
			b.open.add(to[i])
		}
		if list.deferred.has(i) {
			b.deferred.add(to[i])
		}
	}
	for sec, words := range map[section]*collected{sectionHeader: &b.header, sectionBody: &b.body, sectionAttachments: &b.attachments} {
		if err := w.copyWords(blockKey(box, sec, first), words, kept, &to); err != nil {
			return err
		}
	}
	for f := range numFields {
		raw, err := w.section(w.db, blockKey(box, sectionFields+section(f), first), w.raw[:0])
		if err != nil {
			return err
		}
		for i := range list.uids {
			values, known, rest, err := cutValues(raw)
			if err != nil {
				return err
			}
			if raw = rest; kept.has(i) && known {
				b.setValues(to[i], f, append([]string{}, values...))
			}
		}
	}
	return nil
}

// copyWords adds the words of both vocabularies of a section, for the kept messages.
func (w *worker) copyWords(key []byte, words *collected, kept places, to *[maxMessages]int) error {
	raw, err := w.section(w.db, key, w.raw[:0])
	if err != nil {
		return err
	}
	w.raw = raw
	for range 2 {
		var v vocabulary
		if v, raw, err = cutVocabulary(raw); err != nil {
			return err
		}
		v.each(func(word []byte, in places) {
			in.intersect(kept)
			for i := range in.all {
				words.add(word, to[i])
			}
		})
	}
	return nil
}
