package lists

import (
	"context"
	"strings"
	"sync"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/directory/listfile"
)

const (
	// maxWeak passwords wait at most; others keep their quick hash until their next login or import.
	maxWeak = 2 * listfile.MaxLines
	// retryPause follows a failure, as without a majority.
	retryPause = 10 * time.Second
)

// weakPasswords are those that wait for their full hash. They are never written anywhere.
type weakPasswords struct {
	added chan struct{}

	mu        sync.Mutex
	byAddress map[string]string
}

func (w *weakPasswords) add(steps []*step) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, s := range steps {
		if s.weak != "" && len(w.byAddress) < maxWeak {
			w.byAddress[s.Address] = strings.Clone(s.weak) // or the whole file would stay in memory
		}
	}
	task.Wake(w.added)
}

// pick returns any of them, so that one which fails does not hold up the others, and how many there are.
func (w *weakPasswords) pick() (address, password string, waiting int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for address, password := range w.byAddress {
		return address, password, len(w.byAddress)
	}
	return "", "", 0
}

func (w *weakPasswords) remove(address string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.byAddress, address)
}

// Run gives imported passwords their full hashes, one at a time, until ctx ends.
func (l *Lists) Run(ctx context.Context) error {
	log := l.cfg.Logger.With("pkg", "lists")
	for {
		var retry <-chan time.Time
		if done, err := l.strengthen(ctx); err != nil && ctx.Err() == nil {
			log.Warn("failed to upgrade the temporary hash of an imported password; retrying", "err", err)
			retry = time.After(retryPause)
		} else if err == nil && done > 0 {
			log.Info("upgraded the temporary hashes of all imported passwords")
		}
		if err := l.findOverdue(time.Now()); err != nil {
			log.Warn("failed to check for temporary password hashes", "err", err)
		}
		select {
		case <-time.After(overdueInterval):
		case <-l.weak.added:
		case <-retry:
		case <-ctx.Done():
			if _, _, waiting := l.weak.pick(); waiting > 0 {
				log.Warn("failed to upgrade temporary password hashes before shutdown; they stay until the next login unless the import is run again", "accounts", waiting)
			}
			return nil
		}
	}
}

// strengthen works until none waits.
func (l *Lists) strengthen(ctx context.Context) (done int, err error) {
	for ; ctx.Err() == nil; done++ {
		address, password, waiting := l.weak.pick()
		if waiting == 0 {
			return done, nil
		}
		ctx, cancel := context.WithTimeout(ctx, stepTimeout)
		err := l.cfg.Directory.Strengthen(ctx, address, password)
		cancel()
		if err != nil {
			return done, err
		}
		l.weak.remove(address)
	}
	return done, ctx.Err()
}
