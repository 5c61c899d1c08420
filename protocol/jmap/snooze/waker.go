package snooze

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
)

const (
	checkInterval = 2 * time.Second
	// retryAfter is the pause for an account that is suspended or removed, or whose return failed.
	retryAfter = 5 * time.Minute
	// maxPerRound bounds the accounts of one round. The others follow in the next round.
	maxPerRound    = 500
	accountTimeout = 30 * time.Second
)

// errInactive means that the account is suspended, or is removed but can still be restored.
var errInactive = errors.New("the account is not active")

// Waker returns snoozed emails. Run requires all fields.
type Waker struct {
	Store    record.Store
	IsLeader func() bool
	Logger   *slog.Logger
}

// Run returns due emails while this node is the leader, until ctx ends.
func (w Waker) Run(ctx context.Context) error {
	task.OnLeader(ctx, checkInterval, w.IsLeader, func(ctx context.Context) error { return w.ReturnDue(ctx, time.Now()) },
		func(err error) {
			w.Logger.Warn("failed to return snoozed mail to the inbox", "pkg", "snooze", "err", err)
		})
	return nil
}

// ReturnDue runs one round. If nothing is due, it reads only the first entry of the index.
func (w Waker) ReturnDue(ctx context.Context, now time.Time) error {
	var entries []due
	v := w.Store.View()
	err := dueIndex.Each(v, record.Site, "", func(row record.Row[string]) bool {
		d := parseDue(row.Key)
		if d.unix > now.Unix() {
			return false
		}
		entries = append(entries, d)
		return len(entries) < maxPerRound
	})
	v.Close()
	if err != nil {
		return err
	}
	return task.ForEach(ctx, entries, func(d due) error { return w.process(ctx, d, now) })
}

// process handles an entry of the index. An account that cannot be handled is postponed, so that it
// does not hold up the others.
func (w Waker) process(ctx context.Context, d due, now time.Time) error {
	ctx, cancel := context.WithTimeout(ctx, accountTimeout)
	defer cancel()
	err := record.Retry(ctx, func() error { return w.wake(ctx, d, now) })
	if err == nil {
		return nil
	}
	retry := due{now.Add(retryAfter).Unix(), d.account}
	_, postponeErr := record.Commit(ctx, w.Store, dueIndex.Delete(record.Site, d.key()), dueIndex.Put(record.Site, retry.key(), ""))
	if errors.Is(err, errInactive) {
		return postponeErr
	}
	return fmt.Errorf("account %s: %w", state.LogAccount(w.Store.View, d.account), errors.Join(err, postponeErr))
}

// wake returns the due emails of one account, and removes the entry d from the index.
func (w Waker) wake(ctx context.Context, d due, now time.Time) error {
	v, err := record.Latest(ctx, w.Store)
	if err != nil {
		return err
	}
	defer v.Close()
	s, err := Read(v, d.account)
	if err != nil {
		return err
	}
	removal := dueIndex.Delete(record.Site, d.key())
	if len(s.Pending) == 0 { // also if the account is deleted permanently
		_, err := record.Commit(ctx, w.Store, removal)
		return err
	}
	if err := checkActive(v, d.account); err != nil {
		return err
	}
	op, err := s.planReturn(v, now)
	if err != nil {
		return err
	}
	if d.unix != s.indexed { // d is a retry, which Command does not know of
		memo, err := removal.Memo()
		if err != nil {
			return err
		}
		op.Memos = append(op.Memos, memo)
	}
	command, err := s.Command(op)
	if err != nil {
		return err
	}
	if _, err = w.Store.Propose(ctx, command); errors.Is(err, store.ErrNotFound) {
		return store.Errorf(store.ErrConflict, "a snoozed message was moved meanwhile")
	}
	return err
}

// checkActive returns errInactive for an account whose mail must stay as it is. A large account is
// also suspended while it is being removed.
func checkActive(v *state.View, id store.AccountID) error {
	account, err := v.Account(id)
	if errors.Is(err, store.ErrNotFound) || account.GetSuspended() {
		return errInactive
	}
	return err
}
