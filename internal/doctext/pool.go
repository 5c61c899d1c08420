package doctext

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// A worker that has reached one of these gets no further document.
const (
	retireDocuments   = 1000
	retireCPUTime     = 5 * time.Second
	retireMemoryBytes = 64 << 20
	retireIdleTime    = 30 * time.Second
)

// workers is global because child processes and their CPU time belong to the whole process.
var workers pool

// CPUTime returns what all workers of this process have used, including the running ones, which
// getrusage(2) and /proc/self/stat leave out.
func CPUTime() time.Duration { return time.Duration(workers.cpu.Load()) }

// StopIdleWorkers is for a process that is about to call exec, after which they would be zombies.
func StopIdleWorkers() {
	for p := workers.pop(); p != nil; p = workers.pop() {
		p.stop()
	}
}

// pool keeps workers between documents. It has at most as many as there were concurrent documents.
type pool struct {
	cpu atomic.Int64 // nanoseconds

	mu   sync.Mutex
	idle []*process // the most recently used is last and taken first, so that the others expire
}

// take returns a worker for the caller alone, and never waits for a busy one.
func (l *pool) take() (*process, error) {
	for p := l.pop(); p != nil; p = l.pop() {
		if p.reusable() { // it may have died meanwhile
			return p, nil
		}
		p.stop()
	}
	return startProcess()
}

func (l *pool) pop() *process {
	l.mu.Lock()
	defer l.mu.Unlock()
	last := len(l.idle) - 1
	if last < 0 {
		return nil
	}
	p := l.idle[last]
	l.idle = slices.Delete(l.idle, last, last+1)
	p.expiry.Stop()
	return p
}

func (l *pool) put(p *process) {
	if !p.reusable() {
		p.stop()
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.idle, p.expiry = append(l.idle, p), time.AfterFunc(retireIdleTime, func() { l.expire(p) })
}

func (l *pool) expire(p *process) {
	l.mu.Lock()
	i := slices.Index(l.idle, p)
	if i >= 0 {
		l.idle = slices.Delete(l.idle, i, i+1)
		defer p.stop()
	}
	l.mu.Unlock()
}

func (p *process) reusable() bool {
	return p.measure() && p.cpu < retireCPUTime && p.documents < retireDocuments
}
