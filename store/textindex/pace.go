package textindex

import (
	"bytes"
	"context"
	"os"
	"runtime"
	"strconv"
	"time"

	"github.com/quorumail/quorumail/internal/task"
)

// pace lets work take a share of one processor: half of what nobody else uses, so that clients do not wait for it.
type pace struct {
	share  float64       // where it is not known how busy the machine is, and never more than twice this; 1: there is no rest
	worked time.Duration // since the last rest

	looked     time.Time // when the next two were read
	idle, used uint64    // of all processors, since the machine started
	now        float64   // the present share
}

const (
	// workTogether is for how long there is no rest.
	workTogether = 5 * time.Millisecond
	// leastShare is taken also of a machine that is always busy: it needs the index most.
	leastShare = 0.02
	lookEvery  = 250 * time.Millisecond
)

func (p *pace) rest(ctx context.Context, worked time.Duration) error {
	if p.worked += worked; p.worked < workTogether || p.share >= 1 {
		return ctx.Err()
	}
	if time.Since(p.looked) > lookEvery {
		p.look()
	}
	d := time.Duration(float64(p.worked) * (1/p.now - 1))
	p.worked = 0
	task.Sleep(ctx, d)
	return ctx.Err()
}

// look finds out how busy the machine was since the last look.
func (p *pace) look() {
	raw, err := os.ReadFile("/proc/stat")
	idle, used, ok := processorTimes(raw)
	first := p.looked.IsZero()
	p.looked = time.Now()
	switch all := idle - p.idle + used - p.used; {
	case err != nil || !ok:
		p.now = p.share // another system
	case first || all == 0:
		p.now = max(p.now, leastShare)
	default:
		p.now = min(max(float64(idle-p.idle)/float64(all)*float64(runtime.NumCPU())/2, leastShare), 2*p.share)
	}
	p.idle, p.used = idle, used
}

// processorTimes reads the first line of /proc/stat: "cpu", and the time that was spent on user, nice, system, idle, iowait and others.
func processorTimes(raw []byte) (idle, used uint64, ok bool) {
	line, _, _ := bytes.Cut(raw, []byte{'\n'})
	fields := bytes.Fields(line)
	if len(fields) < 6 || string(fields[0]) != "cpu" {
		return 0, 0, false
	}
	for i, f := range fields[1:min(len(fields), 9)] { // the last two are in the first ones already
		n, err := strconv.ParseUint(string(f), 10, 64)
		if err != nil {
			return 0, 0, false
		}
		if i == 3 || i == 4 {
			idle += n
		} else {
			used += n
		}
	}
	return idle, used, true
}
