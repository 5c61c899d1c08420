package replica

import (
	"log/slog"
	"sync"
	"time"

	"github.com/quorumail/quorumail/internal/progress"
)

// refillLogInterval is how often the progress of a refill is logged.
const refillLogInterval = 30 * time.Second

// refill is the progress of fetching all bodies after a snapshot. Nothing of it is saved: the body
// store says what is done, so the figures continue after a restart.
type refill struct {
	meter progress.Meter

	mu          sync.Mutex
	done, total int64     // guarded by mu; total is 0 while no refill runs
	logged      time.Time // guarded by mu
}

// RefillProgress returns how many of the message bodies this node has, while it fetches all of them.
// There is no report until the absent ones have been counted, nor on a witness, which needs few.
func (r *Replica) RefillProgress() (progress.Report, bool) {
	report, running := r.refill.meter.Report()
	return report, running && r.needsAll()
}

func (f *refill) set(done, total int64, log *slog.Logger) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.done, f.total = done, total
	f.publish(log)
}

// left returns how many bodies remain to be fetched, at least 1, or uncounted.
func (f *refill) left(uncounted int) int {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.total == 0 {
		return uncounted
	}
	return int(max(f.total-f.done, 1))
}

// stored counts a body that was fetched.
func (f *refill) stored(log *slog.Logger) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.done < f.total {
		f.done++
		f.publish(log)
	}
}

// publish needs mu.
func (f *refill) publish(log *slog.Logger) {
	f.meter.Set(f.done, f.total)
	if f.done < f.total && time.Since(f.logged) >= refillLogInterval {
		f.logged = time.Now()
		report, _ := f.meter.Report()
		log.Info("fetching the message bodies of a snapshot", "done", f.done, "total", f.total, "time_left", report.Left)
	}
}

func (f *refill) end() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.done, f.total, f.logged = 0, 0, time.Time{}
	f.meter.Stop()
}
