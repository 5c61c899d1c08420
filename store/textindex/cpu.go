package textindex

import (
	"bytes"
	"os"
	"runtime"
	"strconv"
	"time"

	"github.com/quorumail/quorumail/internal/doctext"
)

// cpuTimes are counters of CPU time.
type cpuTimes struct {
	idle, total time.Duration // of all CPUs of the machine
	process     time.Duration // used by this process and its workers
	cpus        int           // that the process may run on
	limit       int           // how many of them it may use at once, as in a container
}

// tick is the unit of times in /proc (USER_HZ).
const tick = 10 * time.Millisecond

// readCPUTimes reports false on systems other than Linux.
func readCPUTimes() (cpuTimes, bool) {
	machine, err := os.ReadFile("/proc/stat")
	if err != nil {
		return cpuTimes{}, false
	}
	process, err := os.ReadFile("/proc/self/stat")
	if err != nil {
		return cpuTimes{}, false
	}
	t, ok := parseCPUTimes(machine, process)
	t.process += doctext.CPUTime()
	t.cpus, t.limit = runtime.NumCPU(), runtime.GOMAXPROCS(0)
	return t, ok
}

// parseCPUTimes parses /proc/stat and /proc/self/stat, as proc(5) describes them.
func parseCPUTimes(machine, process []byte) (t cpuTimes, ok bool) {
	line, _, _ := bytes.Cut(machine, []byte{'\n'})
	all := bytes.Fields(line)
	own := bytes.Fields(process[bytes.LastIndexByte(process, ')')+1:]) // after the command's name
	if len(all) < 9 || string(all[0]) != "cpu" || len(own) < 13 {
		return t, false
	}
	ok = true
	sum := func(fields [][]byte) (d time.Duration) {
		for _, f := range fields {
			n, err := strconv.ParseUint(string(f), 10, 63)
			d, ok = d+time.Duration(n)*tick, ok && err == nil
		}
		return d
	}
	t.total = sum(all[1:9])     // guest times follow, and are part of the user times
	t.idle = sum(all[4:6])      // idle and iowait
	t.process = sum(own[11:13]) // utime and stime
	return t, ok
}
