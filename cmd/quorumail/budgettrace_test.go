package main

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
)

// The system calls that the budget counts. They are counted at the kernel, so no package, library or
// child process can avoid it.
const (
	processCalls = "clone|clone3|fork|vfork"
	syncCalls    = "fsync|fdatasync|syncfs|sync|msync"
	writeCalls   = "write|writev|pwrite64|pwritev|pwritev2|sendto|sendmsg|sendfile|splice|copy_file_range"
)

// straceCommand runs a program, and lists those successful calls of it and its descendants in a
// file. Other calls run at full speed.
func straceCommand(file string, program ...string) *exec.Cmd {
	return endWithTests(exec.Command("strace", append([]string{"-f", "--seccomp-bpf", "-qq", "-z", "-yy", "-s0", "-o", file,
		"-e", "signal=none", "-e", "trace=/^(" + processCalls + "|" + syncCalls + "|" + writeCalls + ")$"}, program...)...))
}

func needStrace(t *testing.T) {
	needTool(t, "strace")
	if out, err := straceCommand(os.DevNull, "true").CombinedOutput(); err != nil {
		t.Skipf("strace cannot trace processes here: %v: %s", err, out) // some containers forbid ptrace
	}
}

// syscallCounter follows the output of strace for one node.
type syscallCounter struct {
	file    string
	offset  int      // of the first line that is not counted yet
	ignored []string // files and addresses whose bytes do not count
}

// restartTraced kills a node, and starts it under strace. It does not wait until the node is ready.
func (c *devCluster) restartTraced(i int, dns string) *syscallCounter {
	n, pid := c.Nodes[i], c.pid(i)
	c.kill(i)
	c.until("the node has ended", func() bool { return syscall.Kill(pid, 0) != nil })
	counter := &syscallCounter{file: filepath.Join(c.dir, n.Name, "strace"), ignored: []string{
		"/" + n.Name + "/log>", // warnings about a slow machine
		"[" + n.SMTP + "->", "[" + n.IMAP + "->", "[" + n.Admin + "->", "[" + n.Metrics + "->", "->" + dns + "]",
	}}
	cmd := straceCommand(counter.file, c.Bin, "dev", "restart", n.Name, "--dir", c.dir)
	cmd.Env, cmd.Stderr = c.environ(), os.Stderr
	if err := cmd.Start(); err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(func() {
		if pid := c.runningPID(i); pid != 0 {
			_ = syscall.Kill(pid, syscall.SIGKILL)
		}
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	return counter
}

// readNew returns the lines that were written since the last time.
func (s *syscallCounter) readNew(t testing.TB) string {
	all, err := os.ReadFile(s.file)
	if err != nil {
		t.Fatal(err)
	}
	start := s.offset
	s.offset = bytes.LastIndexByte(all, '\n') + 1
	return string(all[start:s.offset])
}

func (s *syscallCounter) add(lines string, to workCounts) {
	for line := range strings.Lines(lines) {
		name, amount := s.classify(line)
		if name != "" {
			to[name] += amount
		}
		if name == countSent && strings.Contains(line, "<UDP") {
			to[clockDatagrams]++
		}
	}
}

var tracedCall = regexp.MustCompile(fmt.Sprintf(`^\d+ +(?:(%s)|(%s)|%s)\((.*) = (\d+)`, processCalls, syncCalls, writeCalls))

// classify returns the count that a line of strace adds to, if any.
func (s *syscallCounter) classify(line string) (name string, amount float64) {
	match := tracedCall.FindStringSubmatch(line)
	if match == nil {
		return "", 0
	}
	has := func(text string) bool { return strings.Contains(match[3], text) }
	result, _ := strconv.ParseFloat(match[4], 64) // only digits
	switch {
	case has("CLONE_THREAD"):
	case match[1] != "":
		return countProcesses, 1
	case match[2] != "":
		return countFsyncs, 1
	case slices.ContainsFunc(s.ignored, has):
	case has("<TCP") || has("<UDP"):
		return countSent, result
	case has("</") && !has("</proc/") && !has("<char "):
		return countWritten, result
	}
	return "", 0
}

// A count whose budget is zero would pass unnoticed if the output of strace were misread.
func TestBudgetCountsSystemCalls(t *testing.T) {
	needStrace(t)
	counter := syscallCounter{file: filepath.Join(t.TempDir(), "strace")}
	cmd := straceCommand(counter.file, "sh", "-c", "printf 12345 >file; printf 1 >/dev/null; sync file; sync -d file; exit")
	cmd.Dir = t.TempDir()
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	got, want := workCounts{}, workCounts{countProcesses: 2, countFsyncs: 2, countWritten: 5}
	if counter.add(counter.readNew(t), got); !maps.Equal(got, want) {
		t.Errorf("counted %v, want %v", got, want)
	}
}
