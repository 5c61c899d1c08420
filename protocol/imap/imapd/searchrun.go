package imapd

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"sync"
	"sync/atomic"

	"github.com/quorumail/quorumail/protocol/imap"
)

const (
	// searchTogether bounds the messages that wait for a look at their records and bodies.
	searchTogether = 512
	// searchPiece is how many of them one goroutine takes at a time.
	searchPiece = 32
)

// errUndecided is a test's answer where a message's entry does not suffice.
var errUndecided = errors.New("imapd: the message has to be read")

// eachMatch calls f for the messages that a search finds, ascending, until f fails. missing says that some were expunged. Most keys are decided by the
// mailbox's entries alone, and their items come without an email; the messages that these leave open are read by several goroutines.
func (s *session) eachMatch(ctx context.Context, key *imap.SearchKey, f func(*item) error) (missing bool, err error) {
	ranges, err := s.candidates(key)
	if err != nil {
		return false, err
	}
	r := &searchRun{s: s, test: s.compile(key), found: f, news: s.newSearchNews(ranges)}
	missing, err = s.each(ranges, false, func(it *item) error {
		if err := r.news.next(); err != nil {
			return err
		}
		return r.add(ctx, it)
	})
	if err == nil {
		err = r.decide(ctx)
	}
	return missing || r.missing.Load(), err
}

// searchRun is a search under way.
type searchRun struct {
	s       *session
	test    test
	found   func(*item) error
	news    *searchNews
	current message // that add tests
	items   []item  // found, or open, in order
	open    []int32 // the places in items of those that have to be read
	missing atomic.Bool
}

// add tests a message by its entry.
func (r *searchRun) add(ctx context.Context, it *item) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	r.current = message{item: it, store: r.s.bodies}
	ok, err := r.test.holds(ctx, &r.current)
	switch {
	case errors.Is(err, errUndecided):
		r.open = append(r.open, int32(len(r.items)))
	case err != nil || !ok:
		return err
	case len(r.items) == 0:
		return r.found(it)
	}
	r.items = append(r.items, *it)
	if len(r.items) < searchTogether {
		return nil
	}
	return r.decide(ctx)
}

// decide reads the messages that are open, and tells what was found.
func (r *searchRun) decide(ctx context.Context) error {
	if err := r.readOpen(ctx); err != nil {
		return err
	}
	for i := range r.items {
		if r.items[i].entry == nil {
			continue
		}
		if err := r.found(&r.items[i]); err != nil {
			return err
		}
	}
	clear(r.items)
	r.items, r.open = r.items[:0], r.open[:0]
	return nil
}

// readOpen takes away the entry of each open message that does not match. The session's own goroutine reads, and as many more as the server has to
// spare.
func (r *searchRun) readOpen(ctx context.Context) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var next atomic.Int32
	work := func(own bool) {
		for {
			last := int(next.Add(searchPiece))
			first := last - searchPiece
			if first >= len(r.open) || ctx.Err() != nil {
				return
			}
			if own && first > 0 {
				if err := r.news.alive(); err != nil { // who has left needs no answer
					cancel(err)
					return
				}
			}
			if err := r.readPiece(ctx, r.open[first:min(last, len(r.open))]); err != nil {
				cancel(err)
			}
		}
	}
	var helpers sync.WaitGroup
	for range (len(r.open) - 1) / searchPiece {
		if !r.s.searchers.TryAcquire(1) {
			break
		}
		helpers.Go(func() {
			defer r.s.searchers.Release(1)
			defer func() {
				if p := recover(); p != nil { // only the session may end of it, not the process
					cancel(fmt.Errorf("panic in a search: %v\n%s", p, debug.Stack()))
				}
			}()
			work(false)
		})
	}
	work(true)
	helpers.Wait()
	return context.Cause(ctx)
}

// readPiece reads some messages and tests them.
func (r *searchRun) readPiece(ctx context.Context, places []int32) error {
	piece := make([]item, len(places))
	for i, at := range places {
		piece[i] = r.items[at]
	}
	for done := 0; done < len(piece); {
		rest := piece[done:]
		n := 0
		err := r.s.view(func(v View) (err error) {
			n, err = readEmails(v, rest)
			return err
		})
		if err != nil {
			return err
		}
		for i := range rest[:n] {
			ok, err := r.matches(ctx, &rest[i])
			if err != nil {
				return err
			}
			if !ok {
				r.items[places[done+i]].entry = nil
			}
			rest[i] = item{}
		}
		done += n
	}
	return nil
}

// matches tests a message whose record was read.
func (r *searchRun) matches(ctx context.Context, it *item) (bool, error) {
	if it.entry == nil {
		r.missing.Store(true)
		return false, nil
	}
	if err := ctx.Err(); err != nil {
		return false, err
	}
	m := newMessage(r.s.bodies, it)
	defer m.close()
	ok, err := r.test.holds(ctx, m)
	if err != nil && ctx.Err() == nil {
		r.s.log.Warn("failed to read message for SEARCH", "account", r.s.address(), "email", m.id(), "err", err)
		err = fetchFailed(err)
	}
	return ok, err
}
