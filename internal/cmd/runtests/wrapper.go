package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
)

// costsVariable names the file to which each wrapper appends its measurements. It is not a flag,
// because the wrapper's flags are part of the key of Go's test result cache.
const costsVariable = "RUNTESTS_COSTS"

// toolchainGC saves a quarter of the linker's CPU time. The wrapper removes it from the environment,
// so that tests measure the default garbage collector.
const toolchainGC = "GOGC=400"

// withWrapper adds the -exec flag. The selection is part of it, and so of the test cache's key.
func withWrapper(flags []string, skip map[string]string, tmpfs bool) ([]string, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	selection, err := json.Marshal(skip)
	return append(flags, "-exec", fmt.Sprintf("'%s' -tmpfs=%t -wrap '%s'", self, tmpfs, selection)), err
}

// runBinary runs and measures a test binary, and returns its exit status. "go test" starts the
// wrapper in the package's directory.
func runBinary(selection string, tmpfs bool, command []string) (status int, err error) {
	var skip map[string]string
	if err := json.Unmarshal([]byte(selection), &skip); err != nil {
		return 0, err
	}
	dir, err := packageDir()
	if err != nil {
		return 0, err
	}
	if skip[dir] != "" {
		command = append(command, "-test.skip="+skip[dir])
	}
	cmd := exec.Command(command[0], command[1:]...)
	cmd.Env = slices.DeleteFunc(os.Environ(), func(v string) bool { return v == toolchainGC })
	if tmpfs {
		if tmp := tmpfsTempDir(dir); tmp != "" {
			defer os.RemoveAll(tmp)
			cmd.Env = append(cmd.Env, "TMPDIR="+tmp)
		}
	}
	costs, status, err := measure(cmd, dir, os.Stdout)
	if err != nil {
		return 0, err
	}
	return status, appendCosts(os.Getenv(costsVariable), costs)
}

// packageDir returns the working directory relative to the root of the module.
func packageDir() (string, error) {
	here, err := os.Getwd()
	if err != nil {
		return "", err
	}
	for root := here; root != filepath.Dir(root); root = filepath.Dir(root) {
		if _, err := os.Stat(filepath.Join(root, "go.mod")); err == nil {
			return filepath.Rel(root, here)
		}
	}
	return "", fmt.Errorf("%s is not in a Go module", here)
}

// measure runs a test binary and copies its output, from which it learns which tests are running.
func measure(cmd *exec.Cmd, dir string, out io.Writer) (costs []cost, status int, err error) {
	output, input := io.Pipe()
	// WaitDelay: a process that a test left behind may hold the pipe open.
	cmd.Stdout, cmd.Stderr, cmd.WaitDelay = input, input, 5*time.Second
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGINT, syscall.SIGTERM, syscall.SIGQUIT)
	defer signal.Stop(signals)
	if err := cmd.Start(); err != nil {
		return nil, 0, err
	}
	go func() {
		err = cmd.Wait()
		input.Close()
	}()
	m, active := newMeter(dir, time.Now()), activity{}
	sample := func() { m.advance(time.Now(), processTree(cmd.Process.Pid)) }
	tick := time.NewTicker(3 * time.Second) // a reading of many nodes costs about 20 ms
	defer tick.Stop()
	for changes := testChanges(output, out); ; {
		select {
		case s := <-signals:
			_ = cmd.Process.Signal(s) // it may have exited
		case <-tick.C:
			sample()
		case c, ok := <-changes:
			if !ok {
				return finish(m, cmd.ProcessState, err)
			}
			if test, running := active.apply(c); running != m.running[test] {
				sample()
				m.setRunning(test, running)
			}
		}
	}
}

func finish(m *meter, state *os.ProcessState, waitErr error) ([]cost, int, error) {
	if state == nil || !state.Exited() || errors.Is(waitErr, exec.ErrWaitDelay) {
		return nil, 0, fmt.Errorf("test binary: %w", waitErr)
	}
	return m.costs(time.Now(), state.UserTime()+state.SystemTime()), state.ExitCode(), nil
}

// A change says that a test or subtest has started, paused, continued or ended.
type change struct {
	test    string
	running bool
	paused  bool
}

// activity holds the running tests and subtests of each top-level test.
type activity map[string]map[string]bool

// apply reports whether any part of the change's top-level test still runs. The parent of a paused
// subtest only waits for it, and must not be charged for the tests that run meanwhile.
func (a activity) apply(c change) (test string, running bool) {
	test, _, _ = strings.Cut(c.test, "/")
	if a[test] == nil {
		a[test] = map[string]bool{}
	}
	if delete(a[test], c.test); c.running {
		a[test][c.test] = true
	}
	if c.paused {
		maps.DeleteFunc(a[test], func(name string, _ bool) bool { return strings.HasPrefix(c.test, name+"/") })
	}
	return test, len(a[test]) > 0
}

// testChanges copies the output of a test binary to out, and closes the channel at its end.
func testChanges(output io.Reader, out io.Writer) <-chan change {
	changes := make(chan change, 1024)
	go func() {
		defer close(changes)
		for lines := bufio.NewReader(output); ; {
			line, err := lines.ReadString('\n')
			_, _ = io.WriteString(out, line) // if go test is gone, nobody needs the output
			if c, ok := parseChange(line); ok {
				changes <- c
			}
			if err != nil {
				return
			}
		}
	}()
	return changes
}

// parseChange reads a line such as "=== RUN   TestName". Under "go test -json", the testing
// package starts its own lines with the byte 0x16.
func parseChange(line string) (change, bool) {
	fields := strings.Fields(strings.TrimPrefix(line, "\x16"))
	if len(fields) < 3 || fields[0] != "===" && fields[0] != "---" {
		return change{}, false
	}
	switch fields[1] {
	case "RUN", "CONT":
		return change{test: fields[2], running: true}, true
	case "PAUSE":
		return change{test: fields[2], paused: true}, true
	case "PASS:", "FAIL:", "SKIP:":
		return change{test: fields[2]}, true
	}
	return change{}, false
}
