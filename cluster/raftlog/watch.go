package raftlog

import (
	"context"
	"sync"
	"time"

	"github.com/quorumail/quorumail/internal/task"
)

const (
	// looks is how often the watch looks within its limit.
	looks = 10
	// patience is how many times its limit a write may take while the disk does other work.
	patience = 20
)

// diskWatch notices writes that do not end, and tells a slow one from a disk that hangs: before a write has taken its limit, something small is written
// beside it. Whoever truncates a long log on a busy machine takes seconds; a disk that has not written a few bytes for as long does nothing any more.
//
// It counts its own looks, besides the time: a process that stood still (SIGSTOP, a virtual machine that is moved) has not waited for its disk, and
// may go on.
type diskWatch struct {
	limit time.Duration
	probe func() // writes something to the disk, and returns when that is done or failed

	began chan struct{} // holds one: a write has begun

	mu      sync.Mutex
	next    int
	under   map[int]*slowWrite // guarded by mu
	probing *slowWrite         // the probe; nil when none is under way; guarded by mu
	probes  sync.WaitGroup
}

type slowWrite struct {
	what  string
	began time.Time
	looks int // that found it under way
}

// longerThan tells whether it has taken longer than so many tenths of limit.
func (u *slowWrite) longerThan(limit time.Duration, tenths int) bool {
	return u.looks >= tenths && time.Since(u.began) > limit*time.Duration(tenths)/looks
}

func newDiskWatch(limit time.Duration, probe func()) *diskWatch {
	return &diskWatch{limit: limit, probe: probe, began: make(chan struct{}, 1), under: map[int]*slowWrite{}}
}

// noteWrite says that a write begins; the function that it returns says that it has ended.
func (w *diskWatch) noteWrite(what string) func() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.next++
	id := w.next
	w.under[id] = &slowWrite{what: what, began: time.Now()}
	task.Wake(w.began)
	return func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		delete(w.under, id)
	}
}

// run calls hung for the first write that waits for a disk that hangs, and returns. Probes that are under way then end with the disk's word.
func (w *diskWatch) run(ctx context.Context, hung func(what string)) {
	defer w.probes.Wait()
	for w.awaitWrite(ctx) && task.Sleep(ctx, w.limit/looks) {
		if what, ok := w.findHungWrite(); ok {
			hung(what)
			return
		}
	}
}

// awaitWrite blocks while there is nothing to watch. It reports false if ctx ends first.
func (w *diskWatch) awaitWrite(ctx context.Context) bool {
	w.mu.Lock()
	idle := len(w.under) == 0 && w.probing == nil
	w.mu.Unlock()
	if idle {
		select {
		case <-w.began:
		case <-ctx.Done():
		}
	}
	return ctx.Err() == nil
}

// findHungWrite finds the write that hangs, and begins a probe when one takes long.
func (w *diskWatch) findHungWrite() (what string, hung bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.probing != nil {
		w.probing.looks++
	}
	dead := w.probing != nil && w.probing.longerThan(w.limit, looks)
	for _, u := range w.under {
		u.looks++
		if dead && u.longerThan(w.limit, looks) || u.longerThan(w.limit, patience*looks) {
			return u.what, true
		}
		if w.probing == nil && u.longerThan(w.limit, looks/5) {
			w.startProbe()
		}
	}
	return "", false
}

// startProbe begins a probe. It needs mu.
func (w *diskWatch) startProbe() {
	w.probing = &slowWrite{began: time.Now()}
	w.probes.Add(1)
	go func() {
		defer w.probes.Done()
		w.probe()
		w.mu.Lock()
		defer w.mu.Unlock()
		w.probing = nil
	}()
}
