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
	pid, parent int           // parent is 0 for the test binary
	cpu         time.Duration // includes the children that it has waited for
	tempDir     string        // the temporary directory of a test, if its or an ancestor's command line names one
}

// A meter divides the time of a test binary and its descendants between the top-level tests. A
// process that names a test's temporary directory is charged to that test. All other CPU time is
// divided equally between the running tests, so it is an estimate for parallel tests.
type meter struct {
	dir         string
	start, last time.Time
	readings    map[int]process // the last ones, by pid
	total       time.Duration   // charged so far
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
	for _, p := range m.increments(tree) {
		used := max(p.cpu, 0) // the time of an orphan reaches no parent
		m.total += used
		if c := m.ownerOf(p.tempDir); c != nil {
			c.CPU += used
		} else {
			shared += used
		}
	}
	for test := range m.running {
		m.tests[test].CPU += shared / time.Duration(len(m.running))
		m.tests[test].Wall += now.Sub(m.last)
	}
	m.last = now
}

// increments returns the processes with the CPU time that each has used since the last reading.
func (m *meter) increments(tree []process) map[int]*process {
	used, readings := map[int]*process{}, map[int]process{}
	for _, p := range tree {
		readings[p.pid] = p
		p.cpu -= m.readings[p.pid].cpu
		used[p.pid] = &p
	}
	for _, ended := range m.readings {
		if used[ended.pid] != nil {
			continue
		}
		// Its time has been charged, and is now part of the reading of its nearest living ancestor.
		heir := ended.parent
		for heir != 0 && used[heir] == nil {
			heir = m.readings[heir].parent
		}
		if heir != 0 {
			used[heir].cpu -= ended.cpu
		}
	}
	m.readings = readings
	return used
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
func processTree(pid int) []process { return appendTree(nil, pid, process{}) }

func appendTree(tree []process, pid int, parent process) []process {
	dir := fmt.Sprintf("/proc/%d/", pid)
	stat, _ := os.ReadFile(dir + "stat")
	// proc_pid_stat(5): utime, stime, cutime and cstime are fields 14 to 17. Field 2 ends in ")".
	fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
	if len(fields) < 15 {
		return tree // it has exited
	}
	p := process{pid: pid, parent: parent.pid, tempDir: parent.tempDir}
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
			tree = appendTree(tree, pid, p)
		}
	}
	return tree
}
