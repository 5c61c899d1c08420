package imageproxy

import (
	"context"
	"maps"
	"sync"

	"golang.org/x/sync/semaphore"
	"golang.org/x/time/rate"

	"github.com/quorumail/quorumail/store"
)

// An account may open a few newsletters in a row, and cannot take all places.
const (
	burst             = 500
	fetchesPerSecond  = 5
	fetchesPerAccount = 6
	fetchesAtOnce     = 24
)

// shares says whose turn it is.
type shares struct {
	places *semaphore.Weighted

	mu       sync.Mutex
	accounts map[store.AccountID]*share // guarded by mu
}

type share struct {
	rate   *rate.Limiter
	places *semaphore.Weighted
	users  int // who have a place or wait for one; guarded by shares.mu
}

func newShares() *shares {
	return &shares{places: semaphore.NewWeighted(fetchesAtOnce), accounts: map[store.AccountID]*share{}}
}

// inTurn waits for a place and runs f in it. ErrBusy over the account's rate, or if ctx ends first.
func (s *shares) inTurn(ctx context.Context, account store.AccountID, f func() error) error {
	own := s.enter(account)
	defer s.leave(own)
	if !own.rate.Allow() || own.places.Acquire(ctx, 1) != nil {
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
		maps.DeleteFunc(s.accounts, func(_ store.AccountID, o *share) bool { return o.users == 0 && o.rate.Tokens() >= burst })
		s.accounts[account] = &share{rate: rate.NewLimiter(fetchesPerSecond, burst), places: semaphore.NewWeighted(fetchesPerAccount)}
	}
	s.accounts[account].users++
	return s.accounts[account]
}

func (s *shares) leave(own *share) {
	s.mu.Lock()
	defer s.mu.Unlock()
	own.users--
}
