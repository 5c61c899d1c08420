package cluster

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorumail/quorumail/store/durable"
)

const (
	// longTransfer is how long a transfer must have run before other nodes are asked to keep their
	// logs for it. The usual trailing entries cover a shorter one.
	longTransfer = 5 * time.Second
	// maxViewIdle bounds how long a view waits for its receiver. A view keeps overwritten data on
	// disk, and losing it costs the receiver only a comparison.
	maxViewIdle = 10 * time.Minute
)

// views are the states that this node has frozen as the source of snapshots, one for each receiver.
type views struct {
	mu sync.Mutex
	of map[ServerID]*view // guarded by mu
}

type view struct {
	StateView
	ViewInfo
	id        string
	opened    time.Time
	sizeBytes atomic.Int64 // 0 until it is measured
	retired   atomic.Bool  // no new user gets it, and the last one closes it

	// Guarded by views.mu.
	users     int
	used      time.Time
	measuring bool
}

// acquireView returns the view that answers a request. The caller must release it.
func (n *Node) acquireView(receiver ServerID, req viewRequest) (*view, error) {
	v := n.views.resume(receiver, req.View)
	if v == nil {
		machine, ok := n.cfg.Machine.(RangeMachine)
		if !ok {
			return nil, errors.New("this node cannot send key ranges")
		}
		if at := n.cfg.Machine.Position().Index; at < req.MinIndex {
			return nil, fmt.Errorf("this node has applied the log only up to entry %d", at)
		}
		state, info, err := machine.OpenView()
		if err != nil {
			return nil, fmt.Errorf("take a snapshot: %w", err)
		}
		v = &view{StateView: state, ViewInfo: info, id: rand.Text(), opened: time.Now(), users: 1}
		n.views.add(receiver, v)
	}
	if req.Measure && n.views.beginMeasuring(v) {
		n.wg.Go(func() { defer n.views.release(v); v.measure(n.ctx) })
	}
	return v, nil
}

// measure runs beside the transfer, which does not need the size.
func (v *view) measure(ctx context.Context) {
	var size int64
	if v.Scan(nil, nil, func(key, value []byte) error {
		if size += int64(len(key) + len(value)); v.retired.Load() {
			return context.Canceled
		}
		return ctx.Err()
	}) == nil {
		v.sizeBytes.Store(size)
	}
}

func (s *views) resume(receiver ServerID, id string) *view {
	s.mu.Lock()
	defer s.mu.Unlock()
	v := s.of[receiver]
	if v == nil || v.id != id || v.retired.Load() {
		return nil
	}
	v.users++
	return v
}

func (s *views) add(receiver ServerID, v *view) {
	s.mu.Lock()
	old := s.of[receiver]
	s.of[receiver] = v
	s.mu.Unlock()
	if old != nil {
		s.retire(old)
	}
}

func (s *views) beginMeasuring(v *view) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if v.measuring {
		return false
	}
	v.measuring = true
	v.users++
	return true
}

// release and retire close a view outside the lock, because that may delete a replaced state.
func (s *views) release(v *view) {
	s.mu.Lock()
	v.users--
	v.used = time.Now()
	last := v.users == 0 && v.retired.Load()
	s.mu.Unlock()
	if last {
		v.Close()
	}
}

func (s *views) retire(v *view) {
	s.mu.Lock()
	last := !v.retired.Swap(true) && v.users == 0
	s.mu.Unlock()
	if last {
		v.Close()
	}
}

// expired reports whether the receiver has stayed away for longer than its transfer has run. A long
// transfer that has ended still keeps the log for a while: a new node has yet to become a member.
func (v *view) expired() bool {
	ran, idle := v.used.Sub(v.opened), time.Since(v.used)
	switch {
	case v.users > 0:
		return false
	case v.retired.Load():
		return ran < longTransfer || idle > retainSilent
	}
	return idle > min(max(ran, longTransfer), maxViewIdle)
}

// drop retires and forgets the views that stale selects.
func (s *views) drop(stale func(*view) bool) {
	var dropped []*view
	s.mu.Lock()
	for receiver, v := range s.of {
		if stale(v) {
			delete(s.of, receiver)
			dropped = append(dropped, v)
		}
	}
	s.mu.Unlock()
	for _, v := range dropped {
		s.retire(v)
	}
}

// oldest returns the lowest log index of the views that are at least minAge old, or 0.
func (s *views) oldest(minAge time.Duration) (index uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, v := range s.of {
		if !v.expired() && time.Since(v.opened) >= minAge {
			index = lowestIndex(index, v.Position.Index)
		}
	}
	return index
}

// lowestIndex is min for log indexes of which 0 means none.
func lowestIndex(a, b uint64) uint64 {
	if a == 0 || b == 0 {
		return max(a, b)
	}
	return min(a, b)
}

// dropStaleViews does not wait for a receiver that is away if this node is low on disk space.
func (n *Node) dropStaleViews() {
	low := n.views.oldest(0) != 0 && n.belowMinFree()
	n.views.drop(func(v *view) bool { return v.expired() || low && v.users == 0 })
}

func (n *Node) belowMinFree() bool {
	free, err := durable.Disk{FS: n.cfg.FS}.FreeBytes(n.cfg.DataDir)
	return err == nil && free < uint64(n.cfg.MinFreeBytes)
}
