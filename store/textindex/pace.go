package textindex

import (
	"context"
	"runtime"
	"time"

	"github.com/quorumail/quorumail/internal/task"
)

// pace decides how much of one CPU indexing takes, and pauses it between short slices of work.
//
//   - While mail is changing, indexing takes the CPU time that is idle beyond reservedCPUs. If there
//     is none, it takes minShare, which grows to Config.Share as the backlog gets old.
//   - While the process is busy with something else, such as searches that lack the index, indexing
//     takes at least twice Config.Share.
//   - Once new mail has waited for maxDelay, the share grows to a whole CPU within catchUpTime.
//   - Otherwise it does not pause.
//
// The load of the machine alone would not do: nodes that share it would yield to each other.
type pace struct {
	share      float64                 // Config.Share
	lastChange func() time.Time        // of the mail
	readCPU    func() (cpuTimes, bool) // false: not known on this system

	behindSince  time.Time // of the oldest waiting message
	newMailSince time.Time // no new mail, seen or not, has waited for longer
	resumed      time.Time // the start of the present slice

	// The load is sampled every samplePeriod.
	sampled time.Time
	times   cpuTimes
	worked  time.Duration // since the sample
	spare   float64       // the share that leaves reservedCPUs idle
	busy    bool          // the rest of the process used more than busyCPUs
}

const (
	// workSlice is about the longest time for which indexing keeps a client waiting for a CPU.
	workSlice = time.Millisecond
	// maxPause bounds the pause after a slice that could not be kept short.
	maxPause = 250 * time.Millisecond
	// activeTime is how long after a change of the mail more changes are expected.
	activeTime   = 250 * time.Millisecond
	samplePeriod = 200 * time.Millisecond

	reservedCPUs = 0.75
	busyCPUs     = 0.3
	minShare     = 0.02
	// starvedAfter is the age of the backlog at which the least share reaches Config.Share.
	starvedAfter = 5 * time.Minute
	catchUpTime  = 6 * time.Second
)

// begin starts a slice after indexing has had nothing to do.
func (p *pace) begin() { p.resumed = time.Now() }

// waited takes time that was not work out of the slice.
func (p *pace) waited(d time.Duration) { p.resumed = p.resumed.Add(max(d, 0)) }

// step pauses if the slice is used up. It returns the error of ctx.
func (p *pace) step(ctx context.Context) error {
	worked := time.Since(p.resumed)
	if worked < workSlice || p.share >= 1 {
		return ctx.Err()
	}
	p.worked += worked
	urgency := float64(time.Since(p.newMailSince)-maxDelay) / float64(catchUpTime)
	if share := max(p.currentShare(), urgency); share < 1 {
		task.Sleep(ctx, min(time.Duration(float64(worked)*(1/share-1)), maxPause))
	} else if urgency < 1 { // in a busy process, each yield waits for all other goroutines
		runtime.Gosched()
	}
	p.resumed = time.Now()
	return ctx.Err()
}

func (p *pace) currentShare() float64 {
	if time.Since(p.sampled) >= samplePeriod {
		p.sample()
	}
	switch {
	case time.Since(p.lastChange()) < activeTime:
		starved := min(float64(time.Since(p.behindSince))/float64(starvedAfter), 1)
		return max(p.spare, min(minShare, p.share), starved*starved*p.share)
	case p.busy:
		return max(p.spare, 2*p.share)
	}
	return 1
}

// sample measures the load since the previous sample.
func (p *pace) sample() {
	times, known := p.readCPU()
	before, elapsed, worked := p.times, time.Since(p.sampled), p.worked
	p.times, p.sampled, p.worked = times, time.Now(), 0
	switch {
	case !known:
		p.spare, p.busy = p.share, false
	case elapsed > 10*samplePeriod || times.total <= before.total: // says nothing about the present
		p.spare, p.busy = 0, false
	default:
		used := float64(times.process-before.process) / float64(elapsed)
		idle := float64(times.idle-before.idle) / float64(times.total-before.total) * float64(times.cpus)
		idle = min(idle, float64(times.limit)-used)
		// Small corrections, because other nodes on the machine make theirs at the same time.
		p.spare = min(max(p.spare+(idle-reservedCPUs)/4, 0), 1)
		p.busy = used-float64(worked)/float64(elapsed) > busyCPUs
	}
}
