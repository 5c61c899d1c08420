package queue

import (
	"time"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// AccountChanged tells that an account's mail may go now, because the account is suspended no longer or may hold more; 0: any account's. What
// waits here for its mailboxes is tried at once, instead of when its next attempt is due. It only takes note, and may be called where commands
// are applied.
func (m *Manager) AccountChanged(id store.AccountID) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.accounts) >= maxAccounts {
		clear(m.accounts)
		id = 0
	}
	m.accounts[id] = true
	m.wakeLoop()
}

// maxAccounts bounds for how many accounts mail is searched one by one, and not for all.
const maxAccounts = 1000

// slack is how long before its outcome was written an attempt at a mailbox may have been made.
const slack = 2 * time.Second

// accountScan is the search for mail of accounts that changed.
type accountScan struct {
	since  map[store.AccountID]int64 // when each was told, in Unix milliseconds; empty: none is under way
	behind state.DueEntry
}

func (s *accountScan) pending() bool { return len(s.since) > 0 }

// add begins the search anew, for these accounts, too.
func (s *accountScan) add(ids map[store.AccountID]bool, now time.Time) {
	if len(ids) == 0 {
		return
	}
	if len(s.since)+len(ids) > maxAccounts {
		ids = map[store.AccountID]bool{0: true}
		s.since = nil
	}
	if s.since == nil {
		s.since = map[store.AccountID]int64{}
	}
	for id := range ids {
		s.since[id] = now.UnixMilli()
	}
	s.behind = state.DueEntry{}
}

// changedAt is when an account changed, in Unix milliseconds; 0: it did not.
func (s *accountScan) changedAt(id store.AccountID) int64 { return max(s.since[id], s.since[0]) }

// scanForAccounts takes in what waits for mailboxes of accounts that changed, and was not tried since, due or not.
func (m *Manager) scanForAccounts(v *state.View, now time.Time) {
	s := &m.scan.accounts
	if !s.pending() {
		return
	}
	cr, err := v.Cluster()
	if err == nil && cr.GetQueue().GetLocal() == 0 { // as nearly always: spare the walk
		s.since = nil
		return
	}
	n, whole := 0, true
	err = v.Due(m.cfg.Self, s.behind, 1<<62, func(d state.DueEntry) bool {
		if n++; n > scanBudget || !m.admitLocal(v, d) {
			whole = false
			return false
		}
		s.behind = d
		return true
	})
	switch {
	case err != nil:
		m.cfg.Logger.Error("failed to scan the queue for mail of changed accounts", "err", err)
		s.since = nil
	case whole:
		s.since = nil
	case n > scanBudget:
		m.scan.more = true
	default:
		m.scan.noteDue(now.Add(time.Second)) // when there is room
	}
}

// admitLocal takes in an entry if its account changed; false: it has no room now.
func (m *Manager) admitLocal(v *state.View, d state.DueEntry) bool {
	if d.Queue != store.QueueLocal {
		return true
	}
	if it := m.active.entries[entryID{d.Message, d.Number}]; it != nil {
		switch {
		case it.inJob:
			return false // what is under way may have begun before
		case it.dest == destLocal:
			return true
		}
	}
	e, err := v.QueueEntry(d.Message, d.Number)
	if err != nil || state.WaitsForNotice(e) {
		return true
	}
	if since := m.scan.accounts.changedAt(store.AccountID(e.Account)); since == 0 || e.LastUnixMs >= since+slack.Milliseconds() {
		return true
	}
	msg, err := v.QueueMessage(e.Message)
	return err != nil || m.active.add(e, msg.EnvelopeFrom, destLocal)
}
