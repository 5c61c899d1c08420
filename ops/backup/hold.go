package backup

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/store"
)

const (
	// holdFor is how long sweeps wait after a backup has died; renewEvery leaves several attempts.
	holdFor    = 15 * time.Minute
	renewEvery = 2 * time.Minute
)

// Holding runs copy while the cluster sweeps nothing, and fails unless that was so all the time.
func Holding(ctx context.Context, src StateSource, log *slog.Logger, copy func(context.Context) error) error {
	h := holder{src, log, copy}
	var id [16]byte
	if _, err := rand.Read(id[:]); err != nil {
		return err
	}
	if err := h.src.Hold(ctx, id, holdFor, false); err != nil {
		return fmt.Errorf("pause garbage collection of messages: %w", err)
	}
	defer h.letGo(ctx, id)
	if err := h.holding(ctx, id); err != nil {
		return err
	}
	// Had the hold lapsed for a moment, this would be refused: so nothing went while the bodies were copied.
	if err := h.src.Hold(ctx, id, holdFor, true); err != nil {
		return fmt.Errorf("garbage collection of messages resumed before the backup finished: %w", err)
	}
	return nil
}

type holder struct {
	src  StateSource
	log  *slog.Logger
	copy func(context.Context) error
}

// holding copies while the hold is renewed.
func (h holder) holding(ctx context.Context, id [16]byte) error {
	ctx, cancel := context.WithCancelCause(ctx)
	ended := make(chan struct{})
	go func() { defer close(ended); h.keepHolding(ctx, cancel, id) }()
	err := h.copy(ctx)
	if err != nil {
		err = errors.Join(err, context.Cause(ctx))
	}
	cancel(nil)
	<-ended
	return err
}

// letGo ends the hold; if that fails, it ends by itself.
func (h holder) letGo(ctx context.Context, id [16]byte) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
	defer cancel()
	if err := h.src.Hold(ctx, id, 0, false); err != nil {
		h.log.Warn("failed to resume garbage collection after a backup; it will resume automatically", "pkg", "backup", "err", err)
	}
}

// keepHolding renews the hold until ctx ends. It ends ctx when the hold has lapsed.
func (h holder) keepHolding(ctx context.Context, cancel context.CancelCauseFunc, id [16]byte) {
	for task.Sleep(ctx, renewEvery) {
		err := h.src.Hold(ctx, id, holdFor, true)
		if errors.Is(err, store.ErrNotFound) {
			cancel(fmt.Errorf("garbage collection of messages resumed before the backup finished: %w", err))
			return
		}
		if err != nil && ctx.Err() == nil {
			h.log.Warn("failed to extend the garbage collection pause for a backup", "pkg", "backup", "err", err)
		}
	}
}
