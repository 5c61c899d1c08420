package learn

import (
	"encoding/binary"
	"slices"
	"time"

	"github.com/quorumail/quorumail/queue/filter/bayes"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
)

const (
	week       = 7 * 24 * time.Hour
	shownWeeks = 12
	// maxUndoEvents bounds how much of an account's journal is searched for an undone move.
	maxUndoEvents = 2000
)

var (
	// weekCounts is keyed by a week's first day. Its counters are missed spam and rescued ham.
	weekCounts = record.DeclareStrings("spam-week", record.OfSite, record.Transient).Expiring((shownWeeks + 1) * week)
	// corrections is keyed by the low 16 bits of the email id, which bounds an account's records.
	corrections = record.Declare[correction]("spam-correction", record.OfAccount, record.Transient).Expiring(shownWeeks * week)
)

// correction remembers how a user's moves of a message were counted.
type correction struct {
	Email uint64      `json:"email"`
	Class bayes.Class `json:"class"` // of the first move; a move in the other direction undoes it
	Week  string      `json:"week"`  // in which it is counted; "" if it was undone
}

// Week counts the users' corrections of the filter in one week.
type Week struct {
	Start                  time.Time // Monday, 00:00 UTC
	MissedSpam, RescuedHam int
}

// weekStart relies on the zero Time being a Monday.
func weekStart(t time.Time) time.Time { return t.UTC().Truncate(week) }

func weekKey(t time.Time) string { return weekStart(t).Format(time.DateOnly) }

// Weeks returns the corrections of the last 12 weeks up to now, oldest first.
func (s *Site) Weeks(now time.Time) ([]Week, error) {
	v := s.store.View()
	defer v.Close()
	weeks := make([]Week, shownWeeks)
	for i := range weeks {
		start := weekStart(now).Add(time.Duration(i+1-shownWeeks) * week)
		row, err := weekCounts.Get(v, record.Site, weekKey(start))
		if err != nil {
			return nil, err
		}
		var counts [2]uint64
		copy(counts[:], row.Counts)
		weeks[i] = Week{start, int(counts[0]), int(counts[1])}
	}
	return weeks, nil
}

// weekEffect counts a report as a correction, or takes back the correction that it undoes.
func (s *Site) weekEffect(l parsedLesson) ([]record.Change, error) {
	v := s.store.View()
	defer v.Close()
	account := store.AccountID(l.account)
	if _, err := v.Account(account); err != nil {
		return nil, store.IgnoreNotFound(err)
	}
	key := string(binary.BigEndian.AppendUint16(nil, uint16(l.email)))
	row, err := corrections.Get(v, account, key)
	if err != nil {
		return nil, err
	}
	c := row.Value
	if c.Email != l.email {
		if undo, err := movesBack(v, l.lesson); undo || err != nil {
			return nil, err
		}
		c = correction{Email: l.email, Class: l.class}
	}
	var count record.Change
	switch {
	case c.Class == l.class && c.Week == "":
		c.Week = weekKey(time.Now())
		count = c.add(1)
	case c.Class != l.class && c.Week != "":
		count = c.add(-1)
		c.Week = ""
	default:
		return nil, nil
	}
	return []record.Change{count, corrections.Put(account, key, c)}, nil
}

func (c correction) add(n int64) record.Change {
	if c.Class == bayes.Spam {
		return weekCounts.Put(record.Site, c.Week, "").Add(n, 0)
	}
	return weekCounts.Put(record.Site, c.Week, "").Add(0, n)
}

// movesBack reports whether a report returns a message to the side of Junk on which it recently
// was. A quick undo replaces the lesson of the first move, so only the journal shows that move.
func movesBack(v *state.View, l lesson) (bool, error) {
	account := store.AccountID(l.account)
	junk, err := v.MailboxForUse(account, state.JunkUse)
	if err != nil {
		return false, store.IgnoreNotFound(err)
	}
	journal, err := v.Journal(account)
	if err != nil {
		return false, err
	}
	events, err := v.EventsSince(account, max(journal.Forgotten, journal.Last-min(journal.Last, maxUndoEvents)))
	if err != nil {
		return false, err
	}
	// Going back in time, an undo is: on the reported side, entering the other side, and on the
	// reported side again. The last may show only as the removal that follows the entering.
	events = slices.DeleteFunc(events, func(e state.Event) bool { return uint64(e.Email) != l.email })
	onReportedSide := func(e state.Event) bool { return (e.Mailbox == junk) == (l.class == bayes.Spam) }
	for i, e := range slices.Backward(events) {
		if e.Kind == state.MessageShown && !onReportedSide(e) {
			left := i+1 < len(events) && events[i+1].Kind.Shown() < 0 && onReportedSide(events[i+1])
			return left || slices.ContainsFunc(events[:i], onReportedSide), nil
		}
	}
	return false, nil
}
