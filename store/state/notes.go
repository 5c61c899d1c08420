package state

import (
	"bytes"
	"encoding/binary"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// A message that is expunged leaves a note in its mailbox's log of changes: so a client that was away learns what is gone without a look at every
// message that is there (RFC 7162 §3.2). Notes would outgrow the mail. Where a mailbox has too many, the oldest go, and the mailbox says up to which
// mod-sequence: who knows it from before that must compare all UIDs.

const (
	// keptNotes is how many notes a mailbox keeps.
	keptNotes = 50_000
	// forgetStep is how many changes are looked at for notes by each command that expunges, besides twice as many as it expunged itself: so it never
	// takes long, and notes grow no faster than they are forgotten.
	forgetStep = 1000
)

// notes is how many notes a mailbox has: all UIDs that were given out and are not there any more, but for those that were forgotten.
func notes(mb *storepb.Mailbox) int64 {
	return int64(mb.UidNext) - 1 - int64(mb.Messages) - int64(mb.Forgotten)
}

// forgetNotes drops the oldest notes of a mailbox that has too many, after expunged messages were taken out of it. The caller saves the mailbox.
func (b *batch) forgetNotes(account uint64, mb *storepb.Mailbox, expunged int) error {
	if b.cmd.Version < store.FormatWriteLimits || notes(mb) <= b.m.cfg.keptNotes {
		return nil
	}
	old, err := b.oldNotes(account, mb, 2*expunged+forgetStep)
	if err != nil {
		return err
	}
	for _, k := range old {
		if err := b.Delete(k); err != nil {
			return err
		}
	}
	return nil
}

// oldNotes goes through the log of changes from where it ended last, for about so many steps, and lists the notes that it comes by. It ends between two
// mod-sequences only, for the next time begins behind one.
func (b *batch) oldNotes(account uint64, mb *storepb.Mailbox, steps int) (old [][]byte, err error) {
	prefix := key(tabChange, account, mb.Id)
	it, err := b.Iter(changeKey(account, mb.Id, mb.ForgottenModseq+1, 0), after(prefix))
	if err != nil {
		return nil, err
	}
	defer it.Close()
	for ok := it.First(); ok; ok = it.Next() {
		modseq := binary.BigEndian.Uint64(it.Key()[len(prefix):])
		if modseq != mb.ForgottenModseq && (steps <= 0 || notes(mb) <= b.m.cfg.keptNotes) {
			return old, nil
		}
		steps--
		mb.ForgottenModseq = modseq
		if it.Value()[0] == changeExpunged {
			old = append(old, bytes.Clone(it.Key()))
			mb.Forgotten++
		}
	}
	// None is left. A state that was restored by a program of the time before skipped UIDs, which nobody can forget: from here on the count is right.
	mb.Forgotten = mb.UidNext - 1 - mb.Messages
	return old, it.Err()
}
