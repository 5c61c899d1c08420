package rollback

import (
	"errors"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// past is what the history knows about the account at the time of the rollback.
type past struct {
	sinceMs    int64
	departures []*storepb.Departure
	folders    map[uint64]*storepb.EarlierFolder // those that have changed since
	memos      map[memoID]*storepb.Memo          // the same; nil: it did not exist
	// lastRevision is set for a class that was thinned since. A memo with a later revision and
	// without a record was created after that, and so did not exist.
	lastRevision map[state.HistoryClass]uint64
}

type memoID struct{ kind, key string }

// readPast also reports the gaps of the history.
func (r *run) readPast(v *state.View, a *storepb.Account) error {
	start, err := r.startOf(v, a)
	if err != nil {
		return err
	}
	r.past = &past{sinceMs: start, folders: map[uint64]*storepb.EarlierFolder{}, memos: map[memoID]*storepb.Memo{}, lastRevision: map[state.HistoryClass]uint64{}}
	for class := state.HistoryOfMail; class <= state.HistoryOfSenders; class++ {
		overflowed := false
		if err := v.History(r.account, class, func(day *storepb.HistoryBudget) {
			overflowed = overflowed || day.OverflowUnixMs >= start
			r.noteDay(class, day)
		}, r.past.add); err != nil {
			return err
		}
		if overflowed { // a memo without a record may then have existed
			delete(r.past.lastRevision, class)
		}
	}
	return nil
}

// startOf returns the time to which the account is rolled back. It is later than the one asked for if
// the account was restored from its removal since, which gave all of its folders new ids.
func (r *run) startOf(v *state.View, a *storepb.Account) (int64, error) {
	start := max(r.report.Since.UnixMilli(), a.CreatedUnixMs+1)
	err := v.History(r.account, state.HistoryOfFolders, func(*storepb.HistoryBudget) {}, func(h *storepb.HistoryRecord) {
		if h.Restarted && h.UnixMs >= start {
			start = h.UnixMs + 1
			r.warn(i18n.New("rollback.restarted", "The account was removed, and restored at %s. Changes before that are not reversed.", shownTime(h.UnixMs)))
		}
	})
	head, headErr := v.LedgerHead() // the ledger and the history begin with the same format
	if first := max(head.GetStartedUnixMs(), r.Now().AddDate(0, 0, -state.HistoryDays).UnixMilli()); start < first {
		r.warn(i18n.New("rollback.history-starts", "The history begins at %s. Earlier moves, rules and shares may not be reversed.", shownTime(first)))
	}
	if start < head.GetExpiredUnixMs() {
		r.warn(i18n.New("rollback.trace-starts", "Mail that was sent before %s may be missing from the list, because its trace has expired.", shownTime(head.ExpiredUnixMs)))
	}
	return start, errors.Join(err, headErr)
}

func shownTime(unixMs int64) string { return time.UnixMilli(unixMs).UTC().Format(time.RFC3339) }

func (r *run) noteDay(class state.HistoryClass, day *storepb.HistoryBudget) {
	p := r.past
	switch {
	case day.OverflowUnixMs >= p.sinceMs:
		r.warn(i18n.New("rollback.overflow", "The account had more changes than its history holds, until %s. Some are not reversed: check its folders, filters and shares.",
			shownTime(day.OverflowUnixMs)))
	case day.SkippedUnixMs >= p.sinceMs && day.ThinnedUnixMs < p.sinceMs:
		r.warn(i18n.New("rollback.thinned", "The account had so many changes that only some were recorded after %s. For a complete rollback, choose a time before that.",
			shownTime(day.ThinnedUnixMs)))
	}
	if _, known := p.lastRevision[class]; !known && day.Thinned && day.ThinnedUnixMs >= p.sinceMs && day.LastRevision != 0 {
		p.lastRevision[class] = day.LastRevision
	}
}

// add keeps each item's first record since the time, which has the item's value at that time.
func (p *past) add(h *storepb.HistoryRecord) {
	switch {
	case h.UnixMs < p.sinceMs:
	case h.Departure != nil:
		p.departures = append(p.departures, h.Departure)
	case h.Folder != nil && p.folders[h.Folder.Mailbox] == nil:
		p.folders[h.Folder.Mailbox] = h.Folder
	case h.Memo != nil:
		id := memoID{h.Memo.Kind, string(h.Memo.Key)}
		if _, known := p.memos[id]; !known {
			p.memos[id] = h.Memo.Memo
		}
	}
}

// earlierValue returns the value that a memo had at the time, or nil if it did not exist.
func (r *run) earlierValue(v *state.View, class state.HistoryClass, kind, key string) (_ []byte, err error) {
	m, changed := r.past.memos[memoID{kind, key}]
	if !changed {
		m, err = v.Memo(r.account, kind, []byte(key))
		r.past.memos[memoID{kind, key}] = m // the rollback itself may change it
	}
	if last, thinned := r.past.lastRevision[class]; thinned && m.GetRevision() > last {
		return nil, err
	}
	return m.GetValue(), err
}

// keysOf returns the keys that memos of a kind have now, or have had since the time.
func (r *run) keysOf(v *state.View, kind string) (map[string]bool, error) {
	keys := map[string]bool{}
	for id := range r.past.memos {
		if id.kind == kind {
			keys[id.key] = true
		}
	}
	return keys, v.EachMemo(r.account, kind, nil, func(key []byte, _ *storepb.Memo) bool { keys[string(key)] = true; return true })
}
