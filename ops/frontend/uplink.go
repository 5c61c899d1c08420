package frontend

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"time"

	"github.com/quorumail/quorumail/cluster/transport"
	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/frontend/gateway"
)

const (
	helloTimeout = 2 * time.Second
	// overdueAfter is when new sessions prefer other nodes, long before this one is given up.
	overdueAfter = 700 * time.Millisecond
	// While no node is fit, they are asked this often, and a new client waits this long for one: an election should not turn it away.
	askAgain = 100 * time.Millisecond
	patience = 3 * time.Second
	// A node is given up after both: a count alone is soon reached where connections are refused, and a time alone where this process was paused.
	lostAfterFailures = 3
	lostAfter         = 3 * time.Second
	tellAfter         = 15 * time.Second

	openTimeout = 10 * time.Second
	// maxDials keeps the sessions of a lost node from flooding the next, whose port drops the oldest of too many handshakes.
	maxDials = 16
	// nearby is how much farther than the nearest node another may be and get sessions all the same.
	nearby = 2 * time.Millisecond
)

// uplink is the way to the store node at one address.
type uplink struct {
	address string
	caller  *transport.Caller
	dials   chan struct{} // a place for each
	stop    context.CancelFunc

	// The rest is guarded by FrontEnd.mu.
	id       string
	fitness  gateway.Fitness
	trouble  string          // why it is unfit
	trips    []time.Duration // of the last hellos
	sessions int
	failures int       // of hellos in a row
	failing  time.Time // since when
	unfit    int       // hellos in a row that said so or failed
	fitAt    time.Time // when it last said that it is fit
	overdue  bool      // a hello is
	doubted  signal    // sessions that are about to begin should try another node
	shunned  signal    // sessions that can go on elsewhere should
	lost     signal    // no session gets an answer any more
}

// signal tells those who have taken its context before it was raised.
type signal struct {
	ctx    context.Context
	cancel context.CancelFunc
}

func newSignal(ctx context.Context) (s signal) {
	s.ctx, s.cancel = context.WithCancel(context.WithoutCancel(ctx))
	return s
}

func (s *signal) raise() {
	s.cancel()
	*s = newSignal(s.ctx)
}

func (f *FrontEnd) startUplink(ctx context.Context, address string) *uplink {
	u := &uplink{address: address, dials: make(chan struct{}, maxDials), trouble: "not contacted yet", doubted: newSignal(ctx), shunned: newSignal(ctx), lost: newSignal(ctx)}
	ctx, u.stop = context.WithCancel(ctx)
	u.caller = transport.NewCaller(ctx, func(ctx context.Context) (net.Conn, error) { return f.dial(ctx, transport.ProtoFront, address) })
	f.linking.Go(func() {
		for ctx.Err() == nil {
			f.greetStore(ctx, u)
			task.Sleep(ctx, f.pause(u))
		}
		f.callerOf(u).Close()
	})
	return u
}

// pause is the time between two hellos.
func (f *FrontEnd) pause(u *uplink) time.Duration {
	f.mu.Lock()
	defer f.mu.Unlock()
	if u.failures == 0 && f.nearest(nil) == nil {
		return askAgain
	}
	return gateway.HelloEvery
}

// doubt has new sessions go to another node, if one answers in time.
func (f *FrontEnd) doubt(u *uplink) {
	f.mu.Lock()
	defer f.mu.Unlock()
	u.overdue = true
	if other := f.nearest([]*uplink{u}); other != nil && !other.overdue {
		u.doubted.raise()
	}
}

// rank is higher for a node that should be preferred, whatever the distance.
func (u *uplink) rank() int {
	if u.overdue {
		return int(u.fitness)
	}
	return int(u.fitness + gateway.Fit)
}

func (f *FrontEnd) dial(ctx context.Context, proto, address string) (net.Conn, error) {
	f.mu.Lock()
	pins := parsePins(f.cluster.Pins)
	f.mu.Unlock()
	return f.guest.Dial(ctx, proto, address, pins)
}

func (f *FrontEnd) callerOf(u *uplink) *transport.Caller {
	f.mu.Lock()
	defer f.mu.Unlock()
	return u.caller
}

var errUnknown = errors.New("the store node does not know this front end: if the front end was removed, empty its data directory and join again with a new token")

func (f *FrontEnd) greetStore(ctx context.Context, u *uplink) {
	var news gateway.News
	h := f.hello()
	h.Rejections = f.rejected.take()
	hello, err := json.Marshal(h)
	caller, began := f.callerOf(u), time.Now()
	if err == nil {
		overdue := time.AfterFunc(overdueAfter, func() { f.doubt(u) })
		err = call(ctx, caller, helloTimeout, gateway.MethodHello, hello, &news)
		overdue.Stop()
	}
	trip := time.Since(began)
	if err == nil && news.Unknown {
		// The node may only have been behind. It looks at the key again on a new connection.
		err = errUnknown
		f.mu.Lock()
		u.caller = transport.NewCaller(ctx, func(ctx context.Context) (net.Conn, error) { return f.dial(ctx, transport.ProtoFront, u.address) })
		f.mu.Unlock()
		caller.Close()
	}
	if err != nil {
		f.rejected.add(h.Rejections...)
	}
	if err == nil && news.Standing != gateway.Unfit {
		f.learn(news)
		if err := f.certs.follow(ctx, caller, news.Certificates); err != nil {
			f.log.Warn("failed to fetch the TLS certificate from a store node", "node", u.address, "err", err)
		}
	}
	if ctx.Err() == nil {
		f.note(u, news, trip, err)
	}
}

// note records how a hello went, and tells the node's sessions what follows from it.
func (f *FrontEnd) note(u *uplink, news gateway.News, trip time.Duration, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	was := u.trouble
	u.fitness, u.trouble, u.overdue = news.Standing, "", false
	if err != nil {
		if u.failures++; u.failures == 1 {
			u.failing = time.Now()
		}
		u.fitness, u.trouble = gateway.Unfit, err.Error()
	} else {
		u.id, u.failures, u.trips = news.ID, 0, append(u.trips[max(len(u.trips)-15, 0):], trip)
	}
	if u.fitness != gateway.Unfit {
		u.unfit, u.fitAt = 0, time.Now()
	} else if u.unfit++; err == nil {
		u.trouble = "the store node is starting, is drained or has no quorum"
	}
	if u.trouble != was {
		f.log.Info("the readiness of a store node changed", "node", u.address, "ready", u.trouble == "", "why", u.trouble)
	}
	switch {
	case u.failures >= lostAfterFailures && time.Since(u.failing) > lostAfter:
		u.lost.raise()
	case u.unfit >= 2 && time.Since(u.fitAt) > 2*gateway.HelloEvery && f.nearest(nil) != nil: // not for an election, which all nodes wait for alike
		u.shunned.raise()
	}
}
