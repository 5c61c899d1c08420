// Package progress estimates when a long transfer will end.
//
// Data flow: the transfer tells a Meter how much is done, and whoever displays it asks for a Report.
//
// Goroutines: none.
package progress

import (
	"sync"
	"time"
)

const (
	// window is the least time over which the rate is averaged, once the transfer has run that long.
	// A transfer that has stood still for a window has no estimate.
	window = 3 * time.Minute
	// warmUp is how long a transfer must have run before there is an estimate.
	warmUp = 2 * time.Second
	// longest bounds an estimate, which would overflow at a rate near zero.
	longest = 365 * 24 * time.Hour
)

// Report says how far a transfer is. The transfer chooses the unit.
type Report struct {
	Done  int64         `json:"done"`
	Total int64         `json:"total"` // 0: not known yet
	Left  time.Duration `json:"left"`  // whole seconds; 0: no estimate
}

// Meter follows one transfer at a time. The zero value is ready, and is safe for concurrent use.
type Meter struct {
	mu           sync.Mutex
	total        int64  // guarded by mu, as are the samples
	last         sample // the latest change; zero while no transfer runs
	older, newer sample // the rate is measured from older, which newer replaces after each window
}

type sample struct {
	at   time.Time
	done int64
}

// Set records how much is done. The first call starts the measurement, so work from before a
// restart does not count towards the rate. A total of 0 is unknown.
func (m *Meter) Set(done, total int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.total = total; done == m.last.done && !m.last.at.IsZero() {
		return
	}
	now := sample{time.Now(), done}
	switch {
	case now.at.Sub(m.last.at) > window:
		m.older, m.newer = now, now
	case now.at.Sub(m.newer.at) >= window:
		m.older, m.newer = m.newer, now
	}
	m.last = now
}

// Stop ends the transfer.
func (m *Meter) Stop() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.last = sample{}
}

// Report returns the progress, and whether a transfer is running.
func (m *Meter) Report() (Report, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.last.at.IsZero() {
		return Report{}, false
	}
	r := Report{Done: m.last.done}
	if m.total == 0 {
		return r, true
	}
	r.Total = max(m.total, r.Done)
	gained, took := r.Done-m.older.done, time.Since(m.older.at)
	if gained > 0 && took >= warmUp && time.Since(m.last.at) <= window {
		left := float64(took) * float64(r.Total-r.Done) / float64(gained)
		r.Left = max(time.Duration(min(left, float64(longest))).Round(time.Second), time.Second)
	}
	return r, true
}
