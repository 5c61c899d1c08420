package reputation

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"github.com/quorumail/quorumail/queue/filter/score"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Kind is what a report says about a message. The values are stored.
type Kind uint8

const (
	// Spam was moved to Junk by a user.
	Spam Kind = iota
	// Rescued mail was marked as spam by the filter, and moved out of Junk by a user.
	Rescued
	// Trapped mail was sent to a spam trap.
	Trapped
)

const (
	// reportLifetime is how long a report counts. Its weight fades during the second half.
	reportLifetime = 60 * day
	// maxReports is what Trim leaves.
	maxReports = 8000
)

// storedReports have an account and an email as their key. The value is the Kind, and 8 bytes for
// each subject.
var storedReports = record.DeclareStrings("spam-report", record.OfSite, record.Transient).Expiring(reportLifetime)

type report struct {
	account, email uint64
	kind           Kind
	left           time.Duration // until it expires
	subjects       []subject
}

func reportKey(account, email uint64) string {
	return string(binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, account), email))
}

// Report returns the change that stores an account's report, in place of any earlier report of the
// same message.
func Report(account, email uint64, kind Kind, id score.Identity) record.Change {
	value := []byte{byte(kind)}
	for _, s := range subjectsOf(id, kind != Rescued) {
		value = binary.BigEndian.AppendUint64(value, uint64(s))
	}
	return storedReports.Put(record.Site, reportKey(account, email), string(value))
}

// Withdraw returns the change that deletes an account's report of a message, if there is one.
func Withdraw(account, email uint64) record.Change {
	return storedReports.Delete(record.Site, reportKey(account, email))
}

// readReports returns the reports in the order of their accounts. It skips those of a later version.
func readReports(v *state.View, nowMs uint64) (reports []report, err error) {
	err = v.EachMemo(record.Site, storedReports.Kind, nil, func(key []byte, m *storepb.Memo) bool {
		if len(key) != 16 || len(m.Value)%8 != 1 || Kind(m.Value[0]) > Trapped {
			return true
		}
		r := report{account: binary.BigEndian.Uint64(key), email: binary.BigEndian.Uint64(key[8:]), kind: Kind(m.Value[0]),
			left: time.Duration(m.UntilTick-nowMs) * time.Millisecond}
		for b := range slices.Chunk(m.Value[1:], 8) {
			r.subjects = append(r.subjects, subject(binary.BigEndian.Uint64(b)))
		}
		reports = append(reports, r)
		return true
	})
	return reports, err
}

func (r report) weight() float64 { return min(1, 2*float64(r.left)/float64(reportLifetime)) }

// surplus returns the changes that delete the reports beyond maxReports. They are the oldest of the
// accounts that have the most, so that no user or spam trap displaces the reports of others.
func surplus(reports []report) (changes []record.Change) {
	if len(reports) <= maxReports {
		return nil
	}
	reports = slices.SortedFunc(slices.Values(reports), func(a, b report) int { return cmp.Compare(b.left, a.left) })
	var byRank [][]report // the newest report of each account, then the second newest, and so on
	counts := map[uint64]int{}
	for _, r := range reports {
		rank := counts[r.account]
		if counts[r.account]++; rank == len(byRank) {
			byRank = append(byRank, nil)
		}
		byRank[rank] = append(byRank[rank], r)
	}
	for _, r := range slices.Concat(byRank...)[maxReports:] {
		changes = append(changes, Withdraw(r.account, r.email))
	}
	return changes
}

// Trim deletes the surplus reports that the last Follow found. The leader calls it.
func (t *Table) Trim(ctx context.Context) error {
	t.mu.Lock()
	changes := t.surplus
	t.surplus = nil
	t.mu.Unlock()
	if err := commitAll(ctx, t.store, changes); err != nil {
		return fmt.Errorf("delete old spam reports: %w", err)
	}
	return nil
}

// Forget deletes the reports of an account. For account 0, it deletes all reputation data.
func Forget(ctx context.Context, s Store, account uint64) error {
	changes, err := deletions(s, account)
	if err == nil {
		err = commitAll(ctx, s, changes)
	}
	if err != nil {
		return fmt.Errorf("delete the reputation data: %w", err)
	}
	return nil
}

func deletions(s Store, account uint64) (changes []record.Change, err error) {
	v := s.View()
	defer v.Close()
	collect := func(table record.Table[string], prefix string) error {
		return table.Each(v, record.Site, prefix, func(row record.Row[string]) bool {
			changes = append(changes, table.Delete(record.Site, row.Key))
			return true
		})
	}
	if account != 0 {
		err = collect(storedReports, reportKey(account, 0)[:8])
	} else {
		err = cmp.Or(collect(storedReports, ""), collect(storedBuckets, ""))
	}
	return changes, err
}

// commitAll commits any number of changes, in several commands if necessary.
func commitAll(ctx context.Context, s Store, changes []record.Change) error {
	for some := range slices.Chunk(changes, state.MaxMemoChanges) {
		if err := record.CommitWithin(ctx, commitTime, s, some...); err != nil {
			return err
		}
	}
	return nil
}
