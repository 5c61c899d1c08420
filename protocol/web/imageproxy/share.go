package imageproxy

import (
	"context"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/quorumail/quorumail/internal/ratelimit"
	"github.com/quorumail/quorumail/store"
)

// An account may open a few newsletters in a row, and cannot take all places.
const (
	burst             = 500
	fetchesPerSecond  = 5
	fetchesPerAccount = 6
	fetchesAtOnce     = 24
)

// shares divides the proxy's capacity among accounts.
type shares struct {
	places *semaphore.Weighted
	rate   *ratelimit.Limiter[store.AccountID]

	mu       sync.Mutex
	accounts map[store.AccountID]*share // those with requests in progress; guarded by mu
}

type share struct {
	places *semaphore.Weighted
	users  int // requests that hold a place or wait for one; guarded by shares.mu
}

func newShares() *shares {
	return &shares{places: semaphore.NewWeighted(fetchesAtOnce), accounts: map[store.AccountID]*share{},
		rate: ratelimit.New[store.AccountID](ratelimit.Config{Rate: fetchesPerSecond, Burst: burst})}
}

// inTurn waits for a place and runs f in it. It returns ErrBusy if the account exceeds its rate
// limit, or if ctx ends first.
func (s *shares) inTurn(ctx context.Context, account store.AccountID, f func() error) error {
	own := s.enter(account)
	defer s.leave(account)
	if !s.rate.Allow(account, time.Now()) || own.places.Acquire(ctx, 1) != nil {
		return ErrBusy
	}
	defer own.places.Release(1)
	if s.places.Acquire(ctx, 1) != nil {
		return ErrBusy
	}
	defer s.places.Release(1)
	return f()
}

func (s *shares) enter(account store.AccountID) *share {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.accounts[account] == nil {
		s.accounts[account] = &share{places: semaphore.NewWeighted(fetchesPerAccount)}
	}
	s.accounts[account].users++
	return s.accounts[account]
}

func (s *shares) leave(account store.AccountID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.accounts[account].users--; s.accounts[account].users == 0 {
		delete(s.accounts, account)
	}
}
