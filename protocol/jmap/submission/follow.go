package submission

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/records"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// Submissions that change no more are destroyed when they are old, or when the newer ones are many or large (RFC 8621 §7 allows that).
const (
	keepFor        = 30 * 24 * time.Hour
	keptRecords    = 300
	keptRecipients = 10_000
)

// Bounds on the time between two looks at an account's open submissions, and on one look.
const (
	minPause    = time.Second
	maxPause    = 5 * time.Minute
	lookTimeout = 4 * time.Second
)

// Run keeps the submissions of the accounts that use this node up to date until ctx ends, so that push tells what becomes of them.
func (s *Service) Run(ctx context.Context) error {
	task.Every(ctx, minPause, func(ctx context.Context) {
		for _, account := range s.followed.takeDue(time.Now()) {
			if ctx.Err() == nil {
				s.follow(ctx, account)
			}
		}
	})
	return nil
}

// follow settles an account's submissions and plans the next look. If nothing can be written, as on a full disk, they stay readable as they were.
func (s *Service) follow(ctx context.Context, account store.AccountID) {
	ctx, cancel := context.WithTimeout(ctx, lookTimeout)
	defer cancel()
	var pause time.Duration
	err := s.transact(ctx, account, func(v *state.View, tx *records.Tx) (err error) {
		if pause, err = s.settle(v, tx, account); err != nil {
			return err
		}
		return s.commit(ctx, tx)
	})
	if err != nil {
		s.cfg.Logger.Info("failed to update the delivery status of submissions", "pkg", "submission", "account", state.LogAccount(s.cfg.Store.View, account), "err", err)
		pause = 10 * minPause
	}
	if pause > 0 {
		s.followed.plan(account, time.Now().Add(pause))
	}
}

// maxSettledRecipients keeps what one look changes within the size of a command. Each record counts for ten more.
const maxSettledRecipients = 1000

// settle updates what is open and destroys what is old. pause is the time until the next look; 0: none is needed.
func (s *Service) settle(v *state.View, tx *records.Tx, account store.AccountID) (pause time.Duration, err error) {
	all, err := s.submissions.All(v, account)
	if err != nil {
		return 0, err
	}
	now, room := s.cfg.Now(), maxSettledRecipients
	for _, id := range outdated(all, now) {
		if err := tx.Delete(id); err != nil {
			return 0, err
		}
	}
	for _, stored := range all {
		if stored["open"] != true {
			continue
		}
		r, changed, err := settleOne(v, tx, account, stored)
		if err != nil {
			return 0, err
		}
		if changed {
			if room -= 10 + len(r.Envelope.RcptTo); room <= 0 {
				return minPause, nil
			}
		}
		if r.Open { // most happens around its release
			pause = min(cmp.Or(pause, maxPause), max(minPause, now.Sub(r.SendAt).Abs()/2))
		}
	}
	return pause, nil
}

func settleOne(v *state.View, tx *records.Tx, account store.AccountID, stored jmap.Object) (r *record, changed bool, err error) {
	if r, err = convert[*record](stored); err != nil {
		return nil, false, err
	}
	if changed, err = r.catchUp(v, account); changed {
		err = put(tx, r)
	}
	return r, changed, err
}

// put stores a changed record, without its deliveryStatus if long replies have made that too large.
func put(tx *records.Tx, r *record) error {
	if tx.Put(r.ID, r) == nil {
		return nil
	}
	r.DeliveryStatus, r.Routes, r.Open = nil, nil, false
	return tx.Put(r.ID, r)
}

// outdated are the ids of the submissions to destroy.
func outdated(all []jmap.Object, now time.Time) (ids []string) {
	kept, recipients := 0, 0
	for _, r := range slices.Backward(all) { // a queue id begins with its time
		if r["open"] == true {
			continue
		}
		e, _ := r["envelope"].(jmap.Object)
		to, _ := e["rcptTo"].([]any)
		if kept, recipients = kept+1, recipients+len(to); kept > keptRecords || recipients > keptRecipients || now.Sub(sendAt(r)) > keepFor {
			ids = append(ids, text(r, "id"))
		}
	}
	return ids[max(0, len(ids)-jmap.MaxSet/2):]
}

// schedule says when this node looks at which account. It is not durable: the next request of an account, at any node, begins it anew.
type schedule struct {
	mu       sync.Mutex
	accounts map[store.AccountID]look
}

type look struct {
	at    time.Time // zero: none is planned
	state string    // that push saw last
}

func (s *schedule) soon(account store.AccountID) { s.plan(account, time.Now()) }

func (s *schedule) plan(account store.AccountID, at time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if l := s.accounts[account]; l.at.IsZero() || at.Before(l.at) {
		s.accounts[account] = look{at, l.state}
	}
}

func (s *schedule) noteState(account store.AccountID, state string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.accounts[account].state != state {
		s.accounts[account] = look{time.Now(), state}
	}
}

func (s *schedule) takeDue(now time.Time) (due []store.AccountID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for account, l := range s.accounts {
		if !l.at.IsZero() && !l.at.After(now) {
			due, s.accounts[account] = append(due, account), look{state: l.state}
		}
	}
	return due
}
