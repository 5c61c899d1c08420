package queue

import (
	"context"
	"time"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// This file brings entries from the store into the active queue when they are due. The store has all of this node's entries in the order of their
// due times: there may be a million, all of one sender, while the active queue holds ten thousand. So it takes of each sender what he has room for,
// and remembers where the rest of his begins: that is his overflow, which is read when his queue has become short. Nothing is read again and again,
// and nobody waits behind another's million.
//
// Entries come in three ways. The state tells of those that changed (Manager.Queued), which is fast and may miss some. A scan goes on where the last
// one ended whenever another entry becomes due. And every five minutes a scan begins anew, so that a fault in this bookkeeping delays mail, and
// loses none.
//
// Invariant: each entry that is due at or before dueScan.scannedTo is in the active queue, or behind its sender's place in dueScan.overflow.

// dueScan is how far the due entries in the store were read.
type dueScan struct {
	scannedTo  state.DueEntry
	overflow   map[uint64]state.DueEntry // by sender: where entries of his begin that had no room
	lastAt     time.Time                 // when the clock was last read; it may be set back
	nextDue    time.Time                 // when the next entry becomes due; zero: none is known
	more       bool                      // more is due than the last scan read
	fullScanAt time.Time                 // when everything is scanned anew
	accounts   accountScan
}

const (
	// scanBudget bounds how many entries one scan reads: some milliseconds' worth.
	scanBudget = 20_000
	// maxOverflows bounds for how many senders it is known where their overflow begins.
	maxOverflows = 1000
	// fullScanEvery is how often everything that is due is read from the beginning, whatever was told and noted.
	fullScanEvery = 5 * time.Minute
	// maxDueAhead is longer than anything waits here (noticeAgain and Policy.Steps, and far less than that: hostBackOff). What is due later was written by a
	// clock that was wrong, as that of a machine that has just started may be by years, and does not wait for that day.
	maxDueAhead = 5 * time.Hour
)

// isDue tells whether it is an entry's turn.
func isDue(dueUnixMs int64, now time.Time) bool {
	due := time.UnixMilli(dueUnixMs)
	return !due.After(now) || due.After(now.Add(maxDueAhead))
}

// heldBySender tells an entry that is due in days because its sender wants that (RFC 4865) from one of a wrong clock: replicated time, which no
// clock can set, has not reached its release either.
func heldBySender(v *state.View, e *storepb.QueueEntry, now time.Time) bool {
	if e.DueUnixMs <= now.UnixMilli() {
		return false
	}
	cr, err := v.Cluster()
	return err != nil || cr.TicksMs < e.SinceTick
}

// fillActiveQueue takes in what the state told of, and what has become due or has room since.
func (m *Manager) fillActiveQueue() {
	hints, accounts, missed := m.drainHints()
	now, s := m.cfg.Now().Round(0), &m.scan // without its monotonic reading, by which no clock is ever set back
	everything := missed || now.Before(s.lastAt) || now.After(s.fullScanAt) || s.fullScanAt.Sub(now) > fullScanEvery
	if s.lastAt = now; everything {
		s.scannedTo, s.more, s.fullScanAt = state.DueEntry{}, true, now.Add(fullScanEvery)
	}
	if !s.nextDue.IsZero() && !now.Before(s.nextDue) {
		s.more = true
	}
	s.accounts.add(accounts, now)
	if len(hints) == 0 && !s.more && !s.accounts.pending() && !m.overflowFits() {
		return
	}
	v := m.cfg.Store.View()
	defer v.Close()
	for _, p := range hints {
		m.reread(v, p, true, now)
	}
	if s.more {
		m.scanDue(v, now)
	}
	if everything {
		m.scanFarFuture(v, now)
	}
	m.readOverflow(v, now)
	m.scanForAccounts(v, now)
}

// reread puts an entry into the active queue as it stands in the store now, or takes it out if there is nothing to do with it. told: it just changed.
func (m *Manager) reread(v *state.View, p entryID, told bool, now time.Time) {
	e, err := v.QueueEntry(p.message, p.number)
	if err != nil || e.Owner != string(m.cfg.Self) || e.Held || e.Attempting {
		m.active.removeIdle(p)
		return
	}
	due := isDue(e.DueUnixMs, now) && !heldBySender(v, e, now)
	late := told && store.Notice(e.Notice) == store.NoticeDelayed // its sender hears of it at once, not at the next attempt
	if !due && !late {
		m.active.removeIdle(p)
		m.scan.noteDue(time.UnixMilli(e.DueUnixMs))
		return
	}
	if told && due && e.LastUnixMs != 0 && e.Notice == 0 {
		m.active.endBackOff(m.destOf(e, now), now) // somebody wants it tried now
	}
	m.enqueue(v, e, now)
}

func (m *Manager) destOf(e *storepb.QueueEntry, now time.Time) string {
	return destOf(e, now, m.cfg.Sender.Destination)
}

// enqueue puts an entry into the active queue, or notes that it had no room.
func (m *Manager) enqueue(v *state.View, e *storepb.QueueEntry, now time.Time) bool {
	msg, err := v.QueueMessage(e.Message)
	if err != nil {
		return true // it ended meanwhile
	}
	dest := m.destOf(e, now)
	if m.active.add(e, msg.EnvelopeFrom, dest) {
		m.newlyActive[dest] = true
		return true
	}
	m.scan.noteOverflow(state.SenderHash(msg.EnvelopeFrom), positionBefore(state.DueEntry{DueUnixMs: e.DueUnixMs, Message: e.Message, Number: e.Number}))
	return false
}

// positionBefore is the position right before an entry.
func positionBefore(d state.DueEntry) state.DueEntry {
	return state.DueEntry{DueUnixMs: d.DueUnixMs, Message: d.Message, Number: d.Number - 1}
}

// noteDue notes when an entry will be due.
func (s *dueScan) noteDue(due time.Time) {
	if s.nextDue.IsZero() || due.Before(s.nextDue) {
		s.nextDue = due
	}
}

// noteOverflow notes that a sender's entries behind a position had no room. Where too many senders have an overflow, the scan goes on from there.
func (s *dueScan) noteOverflow(sender uint64, position state.DueEntry) {
	old, known := s.overflow[sender]
	switch {
	case known && old.Compare(position) <= 0:
	case known || len(s.overflow) < maxOverflows:
		s.overflow[sender] = position
	case position.Compare(s.scannedTo) < 0:
		s.scannedTo = position
	}
}

// scanDue reads on where the last scan ended.
func (m *Manager) scanDue(v *state.View, now time.Time) {
	s := &m.scan
	if s.scannedTo.DueUnixMs > now.UnixMilli() { // the clock was set back
		s.scannedTo = state.DueEntry{}
	}
	n, whole := 0, true
	s.more = false
	err := v.Due(m.cfg.Self, s.scannedTo, now.UnixMilli(), func(d state.DueEntry) bool {
		if n++; n > scanBudget {
			whole, s.more = false, true
			return false
		}
		if whole = m.admit(v, d, now); !whole {
			return false
		}
		s.scannedTo = d
		return true
	})
	switch {
	case err != nil:
		m.cfg.Logger.Error("failed to scan the queue for due entries", "err", err)
		s.nextDue = now.Add(time.Second)
	case whole:
		s.scannedTo = state.DueEntry{DueUnixMs: now.UnixMilli()} // what became due in this millisecond may come yet
		m.findNextDue(v, now)
	case !s.more:
		s.nextDue = now.Add(time.Second) // too many senders have an overflow: until there is room
	}
}

// admit takes in a due entry that a scan came to. false: it has no room, and that cannot be noted either.
func (m *Manager) admit(v *state.View, d state.DueEntry, now time.Time) bool {
	if m.active.contains(entryID{d.Message, d.Number}) {
		return true
	}
	if _, known := m.scan.overflow[d.Sender]; known {
		return true
	}
	if !m.active.hasRoom(d.Sender) {
		if len(m.scan.overflow) >= maxOverflows {
			return false
		}
		m.scan.overflow[d.Sender] = positionBefore(d)
		return true
	}
	m.reread(v, entryID{d.Message, d.Number}, false, now)
	return true
}

// scanFarFuture takes in what is due too late to be true.
func (m *Manager) scanFarFuture(v *state.View, now time.Time) {
	n := 0
	err := v.Due(m.cfg.Self, state.DueEntry{DueUnixMs: now.Add(maxDueAhead).UnixMilli() + 1}, 1<<62, func(d state.DueEntry) bool {
		if m.active.hasRoom(d.Sender) { // what has none is found the next time
			m.reread(v, entryID{d.Message, d.Number}, false, now)
		}
		n++
		return n < scanBudget
	})
	if err != nil {
		m.cfg.Logger.Error("failed to scan the queue for entries with a due time far in the future", "err", err)
	}
}

// findNextDue finds out when the next entry becomes due.
func (m *Manager) findNextDue(v *state.View, now time.Time) {
	m.scan.nextDue = time.Time{}
	err := v.Due(m.cfg.Self, state.DueEntry{DueUnixMs: now.UnixMilli() + 1}, 1<<62, func(d state.DueEntry) bool {
		m.scan.nextDue = time.UnixMilli(d.DueUnixMs)
		return false
	})
	if err != nil {
		m.cfg.Logger.Error("failed to find the next due queue entry", "err", err)
	}
}

// overflowFits tells whether a sender has room again for what had none.
func (m *Manager) overflowFits() bool {
	for sender := range m.scan.overflow {
		if m.active.wantsMore(sender) {
			return true
		}
	}
	return false
}

// readOverflow takes in what had no room before and has it now.
func (m *Manager) readOverflow(v *state.View, now time.Time) {
	budget := scanBudget
	for sender := range m.scan.overflow {
		if budget > 0 && m.active.wantsMore(sender) {
			m.readOverflowOf(v, sender, now, &budget)
		}
	}
}

func (m *Manager) readOverflowOf(v *state.View, sender uint64, now time.Time, budget *int) {
	position := m.scan.overflow[sender]
	delete(m.scan.overflow, sender)
	err := v.Due(m.cfg.Self, position, min(now.UnixMilli(), m.scan.scannedTo.DueUnixMs), func(d state.DueEntry) bool {
		if *budget--; *budget < 0 || d.Sender == sender && !m.active.contains(entryID{d.Message, d.Number}) && !m.active.hasRoom(sender) {
			m.scan.overflow[sender] = positionBefore(d)
			return false
		}
		if d.Sender == sender && !m.active.contains(entryID{d.Message, d.Number}) {
			m.reread(v, entryID{d.Message, d.Number}, false, now)
		}
		return true
	})
	if err != nil {
		m.cfg.Logger.Error("failed to scan the queue for a sender's due entries", "err", err)
		m.scan.overflow[sender] = position
	}
}

// deferBackedOff defers what waits for a destination that is left alone: what has just come in at once, and all else within a second after attempts for
// others found its servers dead.
func (m *Manager) deferBackedOff(writing context.Context, now time.Time) {
	some := m.newlyActive
	if now.Sub(m.backOffChecked).Abs() >= time.Second {
		some, m.backOffChecked = m.active.waitingDestinations(), now
	}
	m.deferForBackOff(writing, some, now)
	clear(m.newlyActive)
}
