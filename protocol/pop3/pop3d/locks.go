package pop3d

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// locks are those of a server's sessions. A lock has its number before it is proposed, and a session keeps it until it has ended; so any other lock with
// a number of this server's is one that nobody gave back: the command did not get through, or that which took it arrived after its session was gone.
type locks struct {
	cfg    *Config
	server uint64 // the upper half of this server's numbers: a process has a server for each listener

	mu   sync.Mutex
	last uint64              // the newest number; guarded by mu
	held map[uint64]struct{} // numbers that sessions use; guarded by mu
}

func newLocks(cfg *Config) *locks {
	of := uint64(rand.Uint32()) << 32
	return &locks{cfg: cfg, server: of, last: of, held: map[uint64]struct{}{}}
}

// address names an account in logs. It falls back to the id if the view cannot read accounts.
func (l *locks) address(id store.AccountID) any {
	v := l.cfg.Store.View()
	defer v.Close()
	if accounts, ok := v.(interface {
		Account(store.AccountID) (*storepb.Account, error)
	}); ok {
		if a, err := accounts.Account(id); err == nil {
			return a.Address
		}
	}
	return id
}

// errInUse says that another session has the maildrop.
var errInUse = errors.New("pop3d: the maildrop is in use")

// take locks a maildrop and returns the number of the lock. A session that has just lost its client may be about to end: that is waited for a moment.
func (l *locks) take(ctx context.Context, account store.AccountID) (uint64, error) {
	number := l.next()
	err := l.tryTake(ctx, account, number)
	if err != nil {
		l.forget(number)
		return 0, fmt.Errorf("lock the maildrop: %w", err)
	}
	return number, nil
}

func (l *locks) tryTake(ctx context.Context, account store.AccountID, number uint64) error {
	patience := time.Now().Add(l.cfg.Limits.Busy)
	var dead *storepb.MaildropLock
	for {
		err := l.propose(ctx, func(c *storepb.Command) {
			c.Op = &storepb.Command_LockMaildrop{LockMaildrop: &storepb.LockMaildrop{Account: uint64(account), Number: number, Dead: dead}}
		})
		if !errors.Is(err, store.ErrConflict) {
			return err
		}
		holder, err := l.await(ctx, account, patience)
		if err != nil {
			return err
		}
		if dead = holder; holder != nil && !l.cfg.Dead(ctx, store.ServerID(holder.Server)) {
			return errInUse
		}
		if holder != nil {
			l.cfg.Logger.Warn("took over a POP3 maildrop lock from a failed node", "pkg", "pop3d", "account", l.address(account), "node", holder.Server)
		}
		if time.Now().After(patience) && holder == nil {
			return errInUse // others are quicker each time
		}
	}
}

// lockPoll is how often a login looks whether the maildrop has become free.
const lockPoll = 20 * time.Millisecond

// await returns when nobody holds the lock, or at the end of patience who does.
func (l *locks) await(ctx context.Context, account store.AccountID, patience time.Time) (*storepb.MaildropLock, error) {
	poll := time.NewTicker(lockPoll)
	defer poll.Stop()
	for {
		v := l.cfg.Store.View()
		holder, err := v.MaildropLock(account)
		v.Close()
		if err != nil || holder == nil || time.Now().After(patience) {
			return holder, err
		}
		select {
		case <-poll.C:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// lockTime is short, because locking and unlocking are safe to repeat.
const lockTime = 4 * time.Second

func (l *locks) propose(ctx context.Context, fill func(*storepb.Command)) error {
	ctx, cancel := context.WithTimeout(ctx, min(l.cfg.Limits.Propose, lockTime))
	defer cancel()
	_, err := l.cfg.Store.Propose(ctx, fill)
	return err
}

// next is a number for a lock, and notes that a session uses it.
func (l *locks) next() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.last++
	l.held[l.last] = struct{}{}
	return l.last
}

// forget says that no session uses a number any longer.
func (l *locks) forget(number uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.held, number)
}

// giveBack ends a lock whose session is over. What fails here run says again.
func (l *locks) giveBack(ctx context.Context, account store.AccountID, number uint64) {
	defer l.forget(number)
	if err := l.unlock(ctx, account, number); err != nil {
		l.cfg.Logger.Info("failed to release POP3 maildrop lock, will retry", "pkg", "pop3d", "account", l.address(account), "err", err)
	}
}

func (l *locks) unlock(ctx context.Context, account store.AccountID, number uint64) error {
	return l.propose(ctx, func(c *storepb.Command) {
		c.Op = &storepb.Command_UnlockMaildrop{UnlockMaildrop: &storepb.UnlockMaildrop{Account: uint64(account), Number: number}}
	})
}

// run releases the locks that no session uses, until ctx ends.
func (l *locks) run(ctx context.Context) {
	task.Every(ctx, l.cfg.Limits.Locks, func(ctx context.Context) {
		if err := l.cfg.Store.Ready(); err != nil && !errors.Is(err, store.ErrNoSpace) { // a full disk keeps nobody from logging in either
			return
		}
		for account, number := range l.leftOver() {
			if err := l.unlock(ctx, account, number); err != nil {
				break // the next look finds it again
			}
			l.cfg.Logger.Info("released stale POP3 maildrop lock", "pkg", "pop3d", "account", l.address(account))
		}
	})
}

// leftOver are this server's locks without a session, by account.
func (l *locks) leftOver() map[store.AccountID]uint64 {
	left := map[store.AccountID]uint64{}
	v := l.cfg.Store.View()
	defer v.Close()
	err := v.MaildropLocks(func(account store.AccountID, lock *storepb.MaildropLock) bool {
		if lock.Number&^(1<<32-1) == l.server {
			left[account] = lock.Number
		}
		return true
	})
	if err != nil {
		l.cfg.Logger.Error("failed to list POP3 maildrop locks", "pkg", "pop3d", "err", err)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for account, number := range left {
		if _, used := l.held[number]; used {
			delete(left, account)
		}
	}
	return left
}
