package frontend

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/quorumail/quorumail/cluster/transport"
	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/frontend/gateway"
	"github.com/quorumail/quorumail/protocol/carry"
)

// distance is the shortest of the last round trips: the others tell of load.
func (u *uplink) distance() time.Duration {
	if len(u.trips) == 0 {
		return 0
	}
	return slices.Min(u.trips)
}

// nearest is the node with the fewest sessions among the fittest that are about as near as any; nil: none is fit. It needs mu.
func (f *FrontEnd) nearest(but []*uplink) (best *uplink) {
	var fit []*uplink
	for _, u := range f.uplinks {
		switch {
		case u.fitness == gateway.Unfit || slices.Contains(but, u):
		case len(fit) == 0 || u.rank() > fit[0].rank():
			fit = []*uplink{u}
		case u.rank() == fit[0].rank():
			fit = append(fit, u)
		}
	}
	least := time.Hour
	for _, u := range fit {
		least = min(least, u.distance())
	}
	for _, u := range fit {
		if u.distance() <= least+least/2+nearby && (best == nil || u.sessions < best.sessions) {
			best = u
		}
	}
	return best
}

// line is the connection of one session to a store node.
type line struct {
	net.Conn
	frames  carry.Reader
	shunned context.Context
	release func() // closes it and gives its place back, once
}

var errNoStore = errors.New("no store node is ready")

// open begins a session at the best node that takes it, and waits a while for one.
func (f *FrontEnd) open(ctx context.Context, open carry.Open, wait time.Duration) (l *line, err error) {
	err = retry(ctx, wait, func() error {
		l, err = f.tryAll(ctx, open)
		return err
	})
	return l, err
}

// retry gives the last error when the time is over.
func retry(ctx context.Context, wait time.Duration, try func() error) error {
	for until := time.Now().Add(wait); ; {
		err := try()
		if err == nil || time.Now().After(until) {
			return err
		}
		if !task.Sleep(ctx, askAgain) {
			return err
		}
	}
}

func (f *FrontEnd) tryAll(ctx context.Context, open carry.Open) (*line, error) {
	err := errNoStore
	for tried := []*uplink{}; ctx.Err() == nil; {
		f.mu.Lock()
		u := f.nearest(tried)
		if u == nil {
			f.mu.Unlock()
			break
		}
		u.sessions++
		doubted, shunned, lost := u.doubted.ctx, u.shunned.ctx, u.lost.ctx
		f.mu.Unlock()
		leave := func() {
			f.mu.Lock()
			defer f.mu.Unlock()
			u.sessions--
		}
		var c net.Conn
		if c, err = f.openAt(ctx, u, doubted, open); err == nil {
			return newLine(c, shunned, lost, leave), nil
		}
		leave()
		f.log.Debug("failed to open a session on a store node", "node", u.address, "err", err)
		tried = append(tried, u)
	}
	return nil, err
}

func (f *FrontEnd) openAt(ctx context.Context, u *uplink, doubted context.Context, open carry.Open) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, openTimeout)
	defer cancel()
	defer context.AfterFunc(doubted, cancel)()
	select {
	case u.dials <- struct{}{}:
		defer func() { <-u.dials }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	c, err := f.dial(ctx, transport.ProtoCarry, u.address)
	if err != nil {
		return nil, err
	}
	inTime := context.AfterFunc(ctx, func() { _ = c.Close() })
	var kind carry.Kind
	var why []byte
	if err = carry.WriteJSON(c, carry.KindOpen, open); err == nil {
		kind, why, err = (&carry.Reader{From: c}).Next()
	}
	if inTime() && kind == carry.KindAccepted {
		return c, nil
	}
	_ = c.Close() // nothing of the client's was sent
	return nil, errors.Join(fmt.Errorf("the store node rejected the session: %.200s", why), err)
}

func newLine(c net.Conn, shunned, lost context.Context, leave func()) *line {
	stop := context.AfterFunc(lost, func() { _ = c.Close() })
	return &line{Conn: c, frames: carry.Reader{From: c}, shunned: shunned, release: sync.OnceFunc(func() {
		stop()
		_ = c.Close() // it may be closed already
		leave()
	})}
}
