package remote

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/quorumail/quorumail/ops/moving/internal/imapclient"
)

const (
	// loginAttempts spans about two minutes of pauses.
	loginAttempts = 8
	// limitLasts is how long no further connection is tried after the server refused one.
	limitLasts = 10 * time.Minute
	// maxLoginPause is well below the time after which servers close a connection without a login.
	maxLoginPause = 20 * time.Second
)

// pool shares an account's connections between the goroutines that read its folders. If the server
// allows fewer connections than there are goroutines, they take turns.
type pool struct {
	cfg   Config
	pacer *pacer

	mu         sync.Mutex
	idle       []*connection // guarded by mu, like all fields below
	open       int           // idle or in use
	dialing    bool          // logins take turns, so that a refusal shows the server's limit
	limit      int           // the number of connections that the server allows, until limitUntil
	limitUntil time.Time
	loggedIn   bool          // a login has succeeded
	changed    chan struct{} // closed when a connection is returned or a login ends
}

func newPool(cfg Config) *pool {
	return &pool{cfg: cfg, changed: make(chan struct{}),
		pacer: &pacer{firstPause: cmp.Or(cfg.firstPause, time.Second), maxWait: cmp.Or(cfg.MaxWait, DefaultMaxWait), log: cfg.Log}}
}

// get returns a connection, preferably one that has folder open. Its errors are fatal.
func (p *pool) get(ctx context.Context, folder string) (*connection, error) {
	for r := (retries{}); ; {
		if err := p.pacer.wait(ctx); err != nil {
			return nil, fatalError{err}
		}
		conn, changed := p.reserve(folder)
		if conn != nil {
			return conn, nil
		}
		if changed != nil {
			select {
			case <-changed:
			case <-ctx.Done():
			}
			continue
		}
		conn, err := p.cfg.connect(ctx, func(err error) bool { return p.waitInLogin(ctx, &r, err) })
		if err != nil {
			err = p.retryLogin(ctx, &r, err)
		}
		if p.endLogin(conn != nil); conn != nil {
			return conn, nil
		}
		if err != nil {
			return nil, fatalError{fmt.Errorf("log in to %s: %w", p.cfg.Address, err)}
		}
	}
}

// waitInLogin waits out a short pause that the server asks for during a login, and reports whether
// it did. Starting again would cost more commands, and might be throttled at the same step forever.
func (p *pool) waitInLogin(ctx context.Context, r *retries, err error) bool {
	pause := suggestedPause(err)
	return 0 < pause && pause <= maxLoginPause && p.pacer.throttle(r, err) == nil && p.pacer.wait(ctx) == nil
}

// reserve returns an idle connection, or a channel to wait on. If both are nil, the caller may log
// in and must then call endLogin.
func (p *pool) reserve(folder string) (*connection, <-chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.idle) > 0 {
		i := max(0, slices.IndexFunc(p.idle, func(c *connection) bool { return c.selected == folder }))
		conn := p.idle[i]
		p.idle = slices.Delete(p.idle, i, i+1)
		return conn, nil
	}
	if p.dialing || p.open >= p.limit && time.Now().Before(p.limitUntil) {
		return nil, p.changed
	}
	p.dialing = true
	return nil, nil
}

func (p *pool) endLogin(ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.dialing = false; ok {
		p.open, p.loggedIn = p.open+1, true
	}
	p.broadcast()
}

// broadcast needs p.mu.
func (p *pool) broadcast() {
	close(p.changed)
	p.changed = make(chan struct{})
}

// retryLogin returns nil if get should try again after a login failed with err.
func (p *pool) retryLogin(ctx context.Context, r *retries, err error) error {
	class := classify(err, "")
	if class == fatal || class == throttled || ctx.Err() != nil {
		return p.pacer.retry(ctx, r, err, "")
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.open > 0 && class != expired {
		// Servers refuse an excess connection in every possible way, even as a wrong password.
		p.limit, p.limitUntil = p.open, time.Now().Add(limitLasts)
		return nil
	}
	r.failures++
	_, unreachable := errors.AsType[unreachableError](err)
	switch {
	case class == refused && p.cfg.Application != nil && r.failures == 1:
		return nil // with a new token
	case class == refused: // repeating a wrong password could lock the account
		return err
	case class == broken && unreachable && !p.loggedIn: // probably a wrong host or port
		return err
	case class == expired && r.failures == 1:
		return nil
	case r.failures < loginAttempts && (class == busy || p.loggedIn) || r.failures < attempts[broken]:
		p.pacer.backOff(r, loginAttempts, err)
		return nil
	case p.cfg.Application != nil && class == busy:
		return fmt.Errorf("%w (%d attempts); if this persists, %s", err, r.failures, applicationAdvice)
	}
	return fmt.Errorf("%w (%d attempts)", err, r.failures)
}

// put returns a connection whose last request ended with err.
func (p *pool) put(conn *connection, err error) {
	keep := conn.Usable()
	if err != nil {
		class := classify(err, conn.selected)
		if class == expired {
			p.cfg.Application.discard(conn.token)
		}
		// After BAD, Exchange's session may be stuck in an invalid state.
		answer, _ := errors.AsType[*imapclient.Error](err)
		keep = keep && (class == throttled || class == refused && answer != nil && answer.Status != "BAD")
	}
	if !keep {
		p.closeIdle() // the same timeout or expiry has probably ended them
		conn.close()
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if keep {
		p.idle = append(p.idle, conn)
	} else {
		p.open--
	}
	p.broadcast()
}

func (p *pool) closeIdle() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, conn := range p.idle {
		conn.close()
	}
	p.open, p.idle = p.open-len(p.idle), nil
}

// use runs request on conn, and returns conn to the pool.
func (p *pool) use(ctx context.Context, conn *connection, request func(*connection) error) error {
	stop := interruptOn(ctx, conn.socket)
	err := request(conn)
	if !stop() {
		err = fatalError{ctx.Err()}
	}
	p.put(conn, err)
	return err
}

// do repeats request until it succeeds or its failure is final. folder may be "".
func (p *pool) do(ctx context.Context, folder string, request func(*connection) error) error {
	for r := (retries{}); ; {
		conn, err := p.get(ctx, folder)
		if err != nil {
			return err
		}
		if err = p.use(ctx, conn, request); err == nil {
			return nil
		}
		if err = p.pacer.retry(ctx, &r, err, folder); err != nil {
			return err
		}
	}
}
