package erasure

import (
	"context"
	"errors"

	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// archiveReason stays in the chain permanently, so it does not name the person.
const archiveReason = "erasure on request"

// eraseArchived erases the archive entries from and to the person. It stops at the entry that was the
// last one when it began, because a busy site keeps adding more.
func (e *erasure) eraseArchived(ctx context.Context) error {
	var head *storepb.ArchiveHead
	err := e.read(ctx, func(v *state.View) (err error) {
		head, err = v.ArchiveHead()
		return err
	})
	for next := uint64(1); err == nil && next <= head.Last; {
		var numbers []uint64
		v := e.Store.View()
		numbers, next, err = e.findArchived(v, next, head.Last)
		if v.Close(); err == nil {
			err = errors.Join(ctx.Err(), e.eraseEntries(ctx, numbers))
		}
	}
	return err
}

// findArchived returns the person's entries from a number on, as many as one command takes, and the
// number at which to continue.
func (e *erasure) findArchived(v *state.View, from, last uint64) (numbers []uint64, next uint64, failed error) {
	next = min(from+scanLimit, last+1)
	err := v.ArchiveEntries(from, func(entry *storepb.ArchiveEntry) bool {
		if entry.Number >= next || len(numbers) == state.MaxErased {
			next = min(next, entry.Number)
			return false
		}
		c := entry.Content
		if c == nil || !e.person.isIn(party{[]uint64{c.SenderAccount}, []string{c.EnvelopeFrom}}, entry.UnixMs) && !e.person.isIn(party{c.Accounts, c.Recipients}, entry.UnixMs) {
			return true
		}
		var held bool
		if held, failed = v.ArchiveUnderHold(c); held || e.held {
			e.kept[kindArchive]++
		} else {
			numbers = append(numbers, entry.Number)
		}
		return failed == nil
	})
	return numbers, next, errors.Join(err, failed)
}

func (e *erasure) eraseEntries(ctx context.Context, numbers []uint64) error {
	if e.preview || len(numbers) == 0 {
		e.erased[kindArchive] += len(numbers)
		return nil
	}
	res, err := e.propose(ctx, &storepb.Command{Op: &storepb.Command_EraseArchive{EraseArchive: &storepb.EraseArchive{Numbers: numbers, Reason: archiveReason}}})
	if err != nil {
		return err
	}
	e.erased[kindArchive] += int(res.Count)
	if skipped := len(numbers) - int(res.Count); skipped > 0 { // a hold was placed meanwhile
		e.kept[kindArchive] += skipped
	}
	return nil
}
