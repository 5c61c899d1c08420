package verify

import (
	"context"
	"errors"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

const (
	// barrierPatience is how long a run that has begun waits for an election to end, or for a busy
	// node to catch up. A run can take hours, and would otherwise have to start again.
	barrierPatience = 30 * time.Second
	barrierRetry    = 100 * time.Millisecond
)

// latest returns a view that has every command which was committed before the call.
func (s *Service) latest(ctx context.Context) (*state.View, error) {
	for giveUp := time.Now().Add(s.patience); ; {
		err := s.cfg.Store.ReadBarrier(ctx)
		if err == nil {
			return s.cfg.Store.View(), nil
		}
		if !errors.Is(err, store.ErrUnavailable) || time.Now().After(giveUp) || !task.Sleep(ctx, barrierRetry) {
			return nil, err
		}
	}
}
