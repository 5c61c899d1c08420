package jmapd

import (
	"context"
	"net/http"
	"sync"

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
	name            string
	atOnce, waiting int

	mu    sync.Mutex
	lines map[store.AccountID]*line // guarded by mu
}

type line struct {
	running chan struct{}
	length  int // of those that run or wait; guarded by turns.mu
}

func newTurns(name string, atOnce, waiting int) *turns {
	return &turns{name: name, atOnce: atOnce, waiting: waiting, lines: map[store.AccountID]*line{}}
}

func (t *turns) take(ctx context.Context, account store.AccountID) (release func(), err error) {
	l := t.join(account)
	if l == nil {
		return nil, jmap.OverLimit(http.StatusTooManyRequests, t.name, int64(t.atOnce))
	}
	select {
	case l.running <- struct{}{}:
		return func() { <-l.running; t.leave(account, l) }, nil
	case <-ctx.Done():
		t.leave(account, l)
		return nil, ctx.Err()
	}
}

// join is nil if the account's line is full.
func (t *turns) join(account store.AccountID) *line {
	t.mu.Lock()
	defer t.mu.Unlock()
	l := t.lines[account]
	if l == nil {
		l = &line{running: make(chan struct{}, t.atOnce)}
		t.lines[account] = l
	}
	if l.length == t.atOnce+t.waiting {
		return nil
	}
	l.length++
	return l
}

func (t *turns) leave(account store.AccountID, l *line) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if l.length--; l.length == 0 {
		delete(t.lines, account)
	}
}
