package jmapd

import (
	"context"
	"errors"
	"net/http"

	"github.com/quorumail/quorumail/internal/ratelimit"
	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/store"
)

// What one account can have under way at a node. Its devices know nothing of each other, so some more wait, and are not refused.
const (
	maxRequests  = 6
	maxUploads   = 4
	maxDownloads = 8
	maxStreams   = 50
	maxWaiting   = 100
)

// turns bounds requests of one kind for each account.
type turns struct {
	name     string
	atOnce   int
	accounts *ratelimit.Semaphore[store.AccountID]
}

func newTurns(name string, atOnce, waiting int) *turns {
	return &turns{name, atOnce, ratelimit.NewSemaphore[store.AccountID](atOnce, waiting)}
}

func (t *turns) take(ctx context.Context, account store.AccountID) (release func(), err error) {
	release, err = t.accounts.Acquire(ctx, account)
	if errors.Is(err, ratelimit.ErrQueueFull) {
		return nil, jmap.OverLimit(http.StatusTooManyRequests, t.name, int64(t.atOnce))
	}
	return release, err
}
