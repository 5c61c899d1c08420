package state

import (
	"encoding/binary"
	"fmt"
	"strings"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// The journal of an account tells what happened in all its mailboxes, in one order. A command adds one record to it, however many messages it is about
// (ADR 0104).

func (b *batch) eventsOf(account uint64) *eventWriter {
	if b.events == nil {
		b.events = map[uint64]*eventWriter{}
	}
	w := b.events[account]
	if w == nil {
		w = &eventWriter{}
		b.events[account] = w
	}
	return w
}

// noteBelow notes that the mailboxes below a name have another one above them. Of levels that are made together the topmost does it for all.
func (b *batch) noteBelow(account uint64, name string) error {
	w := b.eventsOf(account)
	if w.below != "" && strings.HasPrefix(name, w.below) {
		return nil
	}
	w.below = name + Separator
	return each(b, key(tabName, account, w.below), func(_, id []byte) (bool, error) {
		w.mailbox(MailboxChanged, binary.BigEndian.Uint64(id))
		return true, nil
	})
}

// writeJournals ends a command. The cluster's version decides here, not the command's: one that was under way while the version was raised must leave
// no gap, and no older program applies it any more.
func (b *batch) writeJournals() error {
	if len(b.events) == 0 {
		return nil
	}
	defer clear(b.events)
	cr, err := b.cluster()
	if err != nil || max(cr.Version, b.cmd.Version) < 7 {
		return err
	}
	for account, w := range b.events { // in any order: each writes keys of its own
		if err := b.writeJournal(account, w, cr.TicksMs); err != nil {
			return fmt.Errorf("write the journal of account %d: %w", account, err)
		}
	}
	return nil
}

func (b *batch) writeJournal(account uint64, w *eventWriter, now uint64) error {
	if w.count.Last == 0 {
		return nil
	}
	k, j := key(tabJournal, account), &storepb.Journal{OldestTick: now}
	if _, err := load(b, k, j); err != nil {
		return err
	}
	advance := func(was, by uint64) uint64 {
		if by == 0 {
			return was
		}
		return j.Last + by
	}
	j.Emails, j.Threads, j.Delivery = advance(j.Emails, w.count.Emails), advance(j.Threads, w.count.Threads), advance(j.Delivery, w.count.Delivery)
	j.Last += w.count.Last
	if err := b.Set(key(tabEvents, account, j.Last), append(binary.AppendVarint(nil, int64(now)), w.raw...)); err != nil {
		return err
	}
	// A journal may grow a little over its bounds, so that its beginning is seldom read.
	if j.Last-j.Forgotten > keptEvents+keptEvents/8 || now > j.OldestTick+keptEventsMs+dayMs {
		if err := b.forgetEvents(account, j, now); err != nil {
			return err
		}
	}
	return b.save(k, j)
}

// forgetEvents drops the records that are too old or too many. The caller saves j.
func (b *batch) forgetEvents(account uint64, j *storepb.Journal, now uint64) error {
	err := each(b, key(tabEvents, account), func(rest, raw []byte) (bool, error) {
		tick, _ := binary.Varint(raw)
		if j.OldestTick = uint64(tick); j.Last-j.Forgotten <= keptEvents && now <= j.OldestTick+keptEventsMs {
			return false, nil
		}
		j.Forgotten = lastNumber(rest)
		return true, nil
	})
	if err != nil {
		return err
	}
	// Clients are given these numbers, and must be able to ask what happened since.
	j.Emails, j.Threads = max(j.Emails, j.Forgotten), max(j.Threads, j.Forgotten)
	return b.DeleteRange(key(tabEvents, account), key(tabEvents, account, j.Forgotten+1))
}

// checkUnchanged refuses a command whose condition, if it has one, does not hold.
func (b *batch) checkUnchanged(u *storepb.Unchanged) (*storepb.Result, error) {
	if u == nil {
		return nil, nil
	}
	j := &storepb.Journal{}
	if _, err := load(b, key(tabJournal, u.Account), j); err != nil {
		return nil, err
	}
	if u.Last != nil && *u.Last != j.Last || u.Emails != nil && *u.Emails != j.Emails {
		return refuse(store.ErrConflict, "the account has changed meanwhile"), nil
	}
	return nil, nil
}

// Journal says how far the events of an account are.
func (v *View) Journal(a store.AccountID) (*storepb.Journal, error) {
	j := &storepb.Journal{}
	_, err := load(v, key(tabJournal, uint64(a)), j)
	return j, err
}

// EventsSince lists all events of an account behind that of a number; store.ErrNotFound if some are forgotten, or there never was such a number.
func (v *View) EventsSince(a store.AccountID, number uint64) ([]Event, error) {
	j, err := v.Journal(a)
	if err != nil || number == j.Last {
		return nil, err
	}
	if number < j.Forgotten || number > j.Last {
		return nil, fmt.Errorf("the events since %d: %w", number, store.ErrNotFound)
	}
	it, err := v.Iter(key(tabEvents, uint64(a), number+1), key(tabEvents, uint64(a), j.Last+1))
	if err != nil {
		return nil, err
	}
	defer it.Close()
	wanted := int(j.Last - number)
	events := make([]Event, 0, wanted)
	for ok := it.First(); ok; ok = it.Next() {
		if events, err = appendEvents(events, it.Value()); err != nil {
			return nil, err
		}
	}
	if err := it.Err(); err != nil {
		return nil, fmt.Errorf("read the journal of account %d: %w", a, err)
	}
	if len(events) < wanted {
		return nil, fmt.Errorf("the journal of account %d has a gap: the state is damaged", a)
	}
	return events[len(events)-wanted:], nil // the number may lie within the first record
}
