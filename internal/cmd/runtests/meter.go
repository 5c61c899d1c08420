package main

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// A process is one reading of a test binary or of one of its descendants.
type process struct {
	pid     int
	cpu     time.Duration // includes the children that it has waited for
	tempDir string        // the temporary directory of a test, if its or an ancestor's command line names one
}

// A meter divides the time of a test binary and its descendants between the top-level tests. A
// process that names a test's temporary directory is charged to that test. All other CPU time is
// divided equally between the running tests, so it is an estimate for parallel tests.
type meter struct {
	dir         string
	start, last time.Time
	cpu         map[int]time.Duration // by pid, at the last reading
	total       time.Duration         // charged so far
	running     map[string]bool
	tests       map[string]*cost
}

func newMeter(dir string, now time.Time) *meter {
	return &meter{dir: dir, start: now, last: now, running: map[string]bool{}, tests: map[string]*cost{}}
}

func (m *meter) setRunning(test string, running bool) {
	if m.tests[test] == nil {
		m.tests[test] = &cost{Dir: m.dir, Test: test}
	}
	if delete(m.running, test); running {
		m.running[test] = true
	}
}

// advance charges the time since the last reading.
func (m *meter) advance(now time.Time, tree []process) {
	var shared time.Duration
	cpu := map[int]time.Duration{}
	for _, p := range tree {
		used := p.cpu - m.cpu[p.pid]
		cpu[p.pid] = p.cpu
		if c := m.ownerOf(p.tempDir); c != nil {
			c.CPU += used
			m.total += used
		} else {
			shared += used
		}
	}
	for pid, charged := range m.cpu {
		if _, alive := cpu[pid]; !alive {
			shared -= charged // its parent's reading includes it now
		}
	}
	shared = max(shared, 0) // the time of an orphan reaches no parent
	m.total += shared
	for test := range m.running {
		m.tests[test].CPU += shared / time.Duration(len(m.running))
		m.tests[test].Wall += now.Sub(m.last)
	}
	m.cpu, m.last = cpu, now
}

// ownerOf returns the running test that a temporary directory belongs to, or nil. The name of the
// directory begins with that of the test, and goes on with those of its subtests.
func (m *meter) ownerOf(tempDir string) *cost {
	owner := ""
	for test := range m.running {
		if strings.HasPrefix(tempDir, test) && len(test) > len(owner) {
			owner = test
		}
	}
	return m.tests[owner]
}

// costs returns the cost of the package, followed by those of its tests. exitCPU is what the
// kernel reported for the binary, which lacks the time of orphans.
func (m *meter) costs(now time.Time, exitCPU time.Duration) []cost {
	costs := []cost{{Dir: m.dir, CPU: max(exitCPU, m.total), Wall: now.Sub(m.start)}}
	for _, c := range m.tests {
		costs = append(costs, *c)
	}
	return costs
}

// clockTick is the unit of times in /proc, which is the same on all architectures.
const clockTick = 10 * time.Millisecond

// tempDirPath matches the path of a directory from testing.T.TempDir.
var tempDirPath = regexp.MustCompile(`/(Test[^/]*)/\d{3}`)

// processTree reads a process and its descendants from /proc. Without /proc it returns nothing.
func processTree(pid int) []process { return appendTree(nil, pid, "") }

func appendTree(tree []process, pid int, tempDir string) []process {
	dir := fmt.Sprintf("/proc/%d/", pid)
	stat, _ := os.ReadFile(dir + "stat")
	// proc_pid_stat(5): utime, stime, cutime and cstime are fields 14 to 17. Field 2 ends in ")".
	fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
	if len(fields) < 15 {
		return tree // it has exited
	}
	p := process{pid: pid, tempDir: tempDir}
	for _, field := range fields[11:15] {
		ticks, _ := strconv.Atoi(field)
		p.cpu += time.Duration(ticks) * clockTick
	}
	cmdline, _ := os.ReadFile(dir + "cmdline")
	if m := tempDirPath.FindSubmatch(cmdline); m != nil {
		p.tempDir = string(m[1])
	}
	tree = append(tree, p)
	lists, _ := filepath.Glob(dir + "task/*/children")
	for _, list := range lists {
		children, _ := os.ReadFile(list)
		for child := range strings.FieldsSeq(string(children)) {
			pid, _ := strconv.Atoi(child)
			tree = appendTree(tree, pid, p.tempDir)
		}
	}
	return tree
}
