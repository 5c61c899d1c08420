package state

import (
	"bytes"
	"encoding/binary"
	"errors"

	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// An account's history has the values that its changes replaced, for "quorumail account rollback".
//
// No record is ever displaced by a newer one, so an intruder cannot flush the history. Instead, each
// class of changes has a daily budget. Beyond it the class is thinned: for the rest of the day, only
// the first change of each item that existed when thinning began is recorded. A rollback to any
// moment before the flood needs no more than that, and the account's own size bounds it. A reserve
// bounds it too. HistoryBudget says what was left out, so that a rollback can tell.
//
// Each guest has budgets of their own, so their changes never thin the owner's. The records of all
// users share one sequence, which the owner's budget counts.

// HistoryDays is for how many days the history is kept.
const HistoryDays = 30

// HistoryClass is a kind of changes with a budget of its own. The numbers are stored data.
type HistoryClass uint32

// The classes.
const (
	HistoryOfMail     HistoryClass = 1 // messages that left a mailbox
	HistoryOfFolders  HistoryClass = 2 // names, special uses and ACLs
	HistoryOfRules    HistoryClass = 3 // Sieve scripts, forwarding and the auto-reply
	HistoryOfSettings HistoryClass = 4 // calendar properties and links, and delegation
	HistoryOfSenders  HistoryClass = 5 // allowed and blocked senders
)

// The budget and the reserve of each class are fractions of the quota, within these bounds.
const (
	historyBudgetShare, minHistoryBudget, maxHistoryBudget    = 1024, 64 << 10, 1 << 20
	historyReserveShare, minHistoryReserve, maxHistoryReserve = 32, 256 << 10, 32 << 20
	historyKeyBytes                                           = 32 // charged for each key
)

func historyKey(parts ...any) []byte { return key(tabIncident, append([]any{"h"}, parts...)...) }

// historyClassOf returns the class of a memo, or 0 if its changes are not recorded.
func historyClassOf(kind string, k []byte) HistoryClass {
	switch {
	case kind == RulesMemo, kind == "sieve-text":
		return HistoryOfRules
	case kind == "send-grant", kind == "calendar-link", kind == CalendarMemo && bytes.HasPrefix(k, []byte("c")):
		return HistoryOfSettings
	case kind == "sender-decision":
		return HistoryOfSenders
	}
	return 0
}

// historyWriter adds to one class of an account's history of today. It ends with add or skip.
type historyWriter struct {
	*storepb.HistoryBudget                        // of the user who makes the change
	owner                  *storepb.HistoryBudget // the same, unless that user is a guest
	guest                  uint64
	b                      *batch
	at                     []byte // the key of the owner's budget, and the prefix of the class's other keys
	reserve                int64  // the limit of Bytes while it is thinned
}

// history returns nil before the format that has a history. The cluster's version counts too, as in
// writeJournals.
func (b *batch) history(account uint64, class HistoryClass) (*historyWriter, error) {
	cr, err := b.cluster()
	if err != nil || max(cr.Version, b.cmd.Version) < store.FormatCompliance {
		return nil, err
	}
	w := &historyWriter{HistoryBudget: &storepb.HistoryBudget{}, b: b, at: historyKey(day(cr), account, uint32(class))}
	if err := w.loadBudgets(account); err != nil || w.Bytes < minHistoryBudget {
		return w, err
	}
	a := &storepb.Account{}
	if _, err := load(b, key(tabAccount, account), a); err != nil {
		return nil, err
	}
	l, err := b.limitsOf(a)
	if err != nil {
		return nil, err
	}
	quota, _ := l.quota(a)
	if quota <= 0 {
		quota = 1 << 56
	}
	if !w.Thinned && w.Bytes >= min(max(quota/historyBudgetShare, minHistoryBudget), maxHistoryBudget) {
		w.Thinned, w.ThinnedUnixMs, w.ThinnedBytes, w.LastMailbox = true, b.cmd.TimeUnixMs, w.Bytes, cr.NextMailbox
	}
	w.reserve = w.ThinnedBytes + min(max(quota/historyReserveShare, minHistoryReserve), maxHistoryReserve)
	return w, nil
}

func (w *historyWriter) loadBudgets(account uint64) error {
	w.owner = w.HistoryBudget
	_, err := load(w.b, w.at, w.owner)
	if c := w.b.cmd; err == nil && c.Version >= store.FormatGuestHistory && c.Guest != 0 && c.Guest != account {
		w.guest, w.HistoryBudget = c.Guest, &storepb.HistoryBudget{}
		_, err = load(w.b, w.subKey("g", w.guest), w.HistoryBudget)
	}
	return err
}

func (w *historyWriter) saveBudgets() error {
	if err := w.b.save(w.at, w.owner); err != nil || w.guest == 0 {
		return err
	}
	return w.b.save(w.subKey("g", w.guest), w.HistoryBudget)
}

func (w *historyWriter) full() bool { return w.Thinned && w.Bytes >= w.reserve }

// add writes a record, unless the reserve is used up.
func (w *historyWriter) add(r *storepb.HistoryRecord) error {
	if r.UnixMs = w.b.cmd.TimeUnixMs; w.full() {
		w.OverflowUnixMs = max(w.OverflowUnixMs, r.UnixMs)
		return w.saveBudgets()
	}
	w.owner.Records, w.Bytes = w.owner.Records+1, w.Bytes+int64(historyKeyBytes+proto.Size(r))
	return errors.Join(w.b.save(w.subKey("r", w.owner.Records), r), w.saveBudgets())
}

// skip notes that thinning has left a change out.
func (w *historyWriter) skip() error {
	w.SkippedUnixMs = max(w.SkippedUnixMs, w.b.cmd.TimeUnixMs)
	return w.saveBudgets()
}

func (w *historyWriter) subKey(kind string, n uint64) []byte {
	return binary.BigEndian.AppendUint64(append(bytes.Clone(w.at), kind...), n)
}

// markKey returns the key which says that the user has changed an item since thinning began.
func (w *historyWriter) markKey(item uint64) []byte {
	if w.guest == 0 {
		return w.subKey("m", item)
	}
	return binary.BigEndian.AppendUint64(w.subKey("m", item), w.guest)
}

// first reports whether this is an item's first change since thinning began, and remembers it.
func (w *historyWriter) first(item uint64) (bool, error) {
	if seen, err := has(w.b, w.markKey(item)); err != nil || seen || w.full() {
		return !seen, err
	}
	w.Bytes += historyKeyBytes
	return true, w.b.Set(w.markKey(item), nil)
}

// noteDepartures records that messages are about to leave a mailbox.
func (b *batch) noteDepartures(account uint64, mb *storepb.Mailbox, list []chosen) error {
	w, err := b.history(account, HistoryOfMail)
	if w == nil || err != nil {
		return err
	}
	d := &storepb.Departure{Mailbox: mb.Id, Name: mb.Name, SpecialUse: mb.SpecialUse, Recalled: b.cmd.GetRecallMessages() != nil}
	if to := b.cmd.GetCopyMessages().GetDestAccount(); to != account {
		d.ToAccount = to
	}
	for _, c := range list {
		if wanted, err := w.wantsDeparture(c.entry); err != nil {
			return err
		} else if wanted {
			d.Emails, d.SavedUnixMs = append(d.Emails, c.entry.Email), append(d.SavedUnixMs, c.entry.SaveDateUnixMs)
		} else {
			w.SkippedUnixMs = max(w.SkippedUnixMs, b.cmd.TimeUnixMs)
		}
	}
	if len(d.Emails) == 0 {
		return w.skip()
	}
	return w.add(&storepb.HistoryRecord{Departure: d})
}

// wantsDeparture keeps, while thinned, the copies that were in place when that began, and the first
// move of mail that was delivered since. A client can append any number of messages, so those are
// left out.
func (w *historyWriter) wantsDeparture(e *storepb.Entry) (bool, error) {
	if !w.Thinned || e.SaveDateUnixMs < w.ThinnedUnixMs {
		return true, nil
	}
	if seen, err := has(w.b, w.markKey(e.Email)); err != nil || seen {
		return false, err
	}
	email := &storepb.Email{}
	if err := must(w.b, key(tabEmail, e.Email), email); err != nil || email.QueueId == "" && email.ReceivedUnixMs > w.ThinnedUnixMs {
		return false, err
	}
	return w.first(e.Email)
}

// noteFolder records a mailbox whose name, special use or ACL is about to change, or that is about
// to be deleted.
func (b *batch) noteFolder(account, mailbox uint64) error {
	w, err := b.history(account, HistoryOfFolders)
	if w == nil || err != nil {
		return err
	}
	wanted := !w.Thinned
	if w.Thinned && mailbox <= w.LastMailbox {
		if wanted, err = w.first(mailbox); err != nil {
			return err
		}
	}
	if !wanted {
		return w.skip()
	}
	mb := &storepb.Mailbox{}
	if err := must(b, key(tabMailbox, account, mailbox), mb); err != nil {
		return err
	}
	rights, err := b.deletedRights(account, mailbox)
	if err != nil {
		return err
	}
	return w.add(&storepb.HistoryRecord{Folder: &storepb.EarlierFolder{Mailbox: mailbox, Name: mb.Name, SpecialUse: mb.SpecialUse,
		CreatedUnixMs: mb.CreatedUnixMs, Rights: rights}})
}

// noteMemo records the memo at k before the change c.
func (b *batch) noteMemo(cr *storepb.ClusterRecord, k []byte, c *storepb.MemoChange) error {
	class := historyClassOf(c.Kind, c.Key)
	if class == 0 || c.Account == 0 {
		return nil
	}
	w, err := b.history(c.Account, class)
	if w == nil || err != nil {
		return err
	}
	old, err := loadMemo(b, cr, k)
	if err != nil {
		return err
	}
	if w.Thinned && w.LastRevision == 0 {
		w.LastRevision = cr.MemoRevision - 1 // the command's own changes have the current one
	}
	if w.Thinned && (old == nil || old.Revision > w.LastRevision) {
		return w.skip()
	}
	return w.add(&storepb.HistoryRecord{Memo: &storepb.EarlierMemo{Kind: c.Kind, Key: c.Key, Memo: old}})
}

// restartHistory records that a removed account has come back. Its earlier history ended with the removal.
func (b *batch) restartHistory(account uint64) error {
	w, err := b.history(account, HistoryOfFolders)
	if w == nil || err != nil {
		return err
	}
	return w.add(&storepb.HistoryRecord{Restarted: true})
}

// dropHistory ends the history of an account that is being removed.
func (b *batch) dropHistory(account uint64) error {
	cr, err := b.cluster()
	if err != nil {
		return err
	}
	for d := firstHistoryDay(cr.TicksMs); d <= day(cr); d++ {
		prefix := historyKey(d, account)
		if err := b.deleteUsedRange(prefix, after(prefix)); err != nil {
			return err
		}
	}
	return nil
}

func firstHistoryDay(tick uint64) uint32 { return uint32(max(tick/dayMs, HistoryDays) - HistoryDays) }

// expireHistory drops the days that are over, when a day of replicated time has begun.
func (b *batch) expireHistory(before, now uint64) error {
	if before/dayMs == now/dayMs {
		return nil
	}
	return b.deleteUsedRange(historyKey(), historyKey(firstHistoryDay(now)))
}

// deleteUsedRange deletes a range unless it is empty: each deleted range slows down later reads.
func (b *batch) deleteUsedRange(from, to []byte) error {
	if keys, err := keysOf(b, from, to, 1); err != nil || len(keys) == 0 {
		return err
	}
	return b.DeleteRange(from, to)
}
