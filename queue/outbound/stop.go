package outbound

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue"
	"github.com/quorumail/quorumail/queue/letter"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// stops is keyed by account id and belongs to the site, so that it can be listed. The record of a
// resumed account has only the time of that, or is empty.
var stops = record.Declare[Stop]("outbound-stop", record.OfAccountInKey, record.Ledger).
	Listed(record.Listing{Noun: "sending block", Only: "cause"}).Encoded(nil, func(raw []byte) (s Stop, err error) {
	if len(raw) > 0 {
		err = json.Unmarshal(raw, &s)
	}
	return s, err
})

// Tables lists the tables of this package.
var Tables = record.Tables{stops, notifications}

// Cause is which limit an account exceeded.
type Cause string

// The causes, as they are stored.
const (
	Spam       Cause = "spam"
	Recipients Cause = "recipients"
)

// Stop is how an account stands; its memo is this in JSON.
type Stop struct {
	Cause   Cause     `json:"cause"` // "": it is not stopped
	Limit   int       `json:"limit"`
	Since   time.Time `json:"since"`
	Address string    `json:"-"`

	account  store.AccountID
	revision uint64 // of the memo; 0: there is none
}

func (s Stop) key() string { return strconv.FormatUint(uint64(s.account), 10) }

func (s Stop) counter(what string) string {
	return fmt.Sprint(uint64(s.account), s.revision, " ", what)
}

func (l *Limiter) read(id store.AccountID) (Stop, error) {
	v := l.Store.View()
	defer v.Close()
	if cr, err := v.Cluster(); err != nil || cr.Version < store.FormatRecords {
		return Stop{}, cmp.Or(err, store.ErrUpgradeUnfinished)
	}
	return readStop(v, id)
}

func readStop(v *state.View, id store.AccountID) (Stop, error) {
	account, err := v.Account(id)
	if err != nil {
		return Stop{}, err
	}
	s := Stop{account: id, Address: account.Address}
	row, err := stops.Get(v, record.Site, s.key())
	s.Cause, s.Limit, s.Since, s.revision = row.Value.Cause, row.Value.Limit, row.Value.Since, row.Revision
	return s, err
}

// IsBlocked reports whether an account is known to be blocked from sending.
func (l *Limiter) IsBlocked(id store.AccountID) bool {
	s, _ := l.read(id)
	return s.Cause != ""
}

// Stopped lists the accounts that are.
func (l *Limiter) Stopped() (list []Stop, failed error) {
	v := l.Store.View()
	defer v.Close()
	err := v.EachMemo(record.Site, stops.Kind, nil, func(key []byte, _ *storepb.Memo) bool {
		id, _ := strconv.ParseUint(string(key), 10, 64) // or no account's
		if s, err := readStop(v, store.AccountID(id)); s.Cause != "" {
			list = append(list, s)
		} else if !errors.Is(err, store.ErrNotFound) {
			failed = errors.Join(failed, err)
		}
		return true
	})
	return list, errors.Join(err, failed)
}

// stop writes the stop and tells of it, unless another session was first.
func (l *Limiter) stop(ctx context.Context, s Stop) error {
	s.Since = l.Letters.Now()
	err := l.Letters.SendWith(ctx, letter.Letter{To: l.notified(ctx, s), Text: s.text},
		stops.Put(record.Site, s.key(), s).IfRevision(s.revision))
	if errors.Is(err, store.ErrConflict) {
		if now, _ := l.read(s.account); now.Cause != "" { // else it was resumed since, or that is not known
			return nil
		}
	}
	if err != nil {
		return err
	}
	l.Logger.Error("account exceeded an outbound limit; sending is blocked", "pkg", "outbound", "account", s.Address, "cause", s.Cause)
	if err := l.holdQueued(ctx, s.account); err != nil {
		l.Logger.Error("failed to hold the queued mail of a blocked account", "pkg", "outbound", "account", s.Address, "err", err)
	}
	return nil
}

// notified returns the account and the postmaster.
func (l *Limiter) notified(ctx context.Context, s Stop) []state.Recipient {
	postmaster, err := l.Postmaster(ctx)
	if err != nil {
		l.Logger.Warn("failed to look up the postmaster", "pkg", "outbound", "err", err) // status tells him, too
	}
	return append([]state.Recipient{{Account: s.account, Address: s.Address}}, postmaster...)
}

// holdQueued holds what the account sent before its stop, and other sites have not taken yet.
func (l *Limiter) holdQueued(ctx context.Context, id store.AccountID) error {
	var refs []*storepb.QueueRef
	var m *storepb.QueueMessage
	var failed error
	v := l.Store.View()
	err := v.QueueEntries(0, 0, func(e *storepb.QueueEntry) bool {
		if !passedChecks(e) || !stopApplies(e) {
			return true
		}
		if m.GetId() != e.Message {
			m, failed = v.QueueMessage(e.Message)
		}
		if m.GetAccount() == uint64(id) {
			refs = append(refs, &storepb.QueueRef{Message: e.Message, Number: e.Number})
		}
		return failed == nil && ctx.Err() == nil
	})
	v.Close()
	return errors.Join(err, failed, queue.Act(ctx, l.Store, refs, store.ActionHold, "checks", Reason))
}

// stopApplies reports whether the stop must hold an entry. It takes over the hold of a domain
// administrator, who could otherwise release the entry later.
func stopApplies(e *storepb.QueueEntry) bool {
	if e.Held {
		return state.HeldByDomainAdmin(e)
	}
	return !e.Attempting && e.Notice == 0
}

// passedChecks tells whether an entry can leave without meeting the stop, as one can that its sender has set to go out later.
func passedChecks(e *storepb.QueueEntry) bool {
	return store.Queue(e.Queue) == store.QueueRemote || store.Queue(e.Queue) == store.QueueIn && e.Judged
}

// forgetAfter is how long the memo of a resumed account stays: longer than the counts from before its stop.
const forgetAfter = 24 * time.Hour

// Resume lets an account send again, and tells whether it was stopped. What is held stays so. store.ErrNotFound.
func (l *Limiter) Resume(ctx context.Context, address smtp.Address) (stopped bool, err error) {
	if err := l.Store.ReadBarrier(ctx); err != nil {
		return false, err
	}
	v := l.Store.View()
	defer v.Close()
	account, err := v.AccountByAddress(address.Canonical())
	if err != nil {
		return false, fmt.Errorf("find the account %s: %w", address, err)
	}
	s, err := readStop(v, store.AccountID(account.Id))
	if err != nil || s.Cause == "" {
		return false, err
	}
	_, err = record.Commit(ctx, l.Store, stops.Expiring(forgetAfter).Put(record.Site, s.key(), Stop{Since: l.Letters.Now()}))
	return true, err
}
