package main

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/quorumail/quorumail/ops/node/identity"
)

// bareMachine is a folder and a loopback address, on which "init" or "join" is run.
type bareMachine struct {
	bin, ip, config, data string
	flags, env            []string
}

// newBareMachine asks no name server but the test's.
func newBareMachine(t testing.TB, name, nameServer string) *bareMachine {
	t.Helper()
	bin, err := binary()
	if err != nil {
		t.Fatal(err)
	}
	dir, ip := t.TempDir(), loopback(t)
	m := &bareMachine{bin: bin, ip: ip, config: filepath.Join(dir, "node.toml"), data: filepath.Join(dir, "data")}
	m.flags = []string{"--hostname", name + ".example.org", "--data-dir", m.data, "--address", ip, "--probe-domain", "elsewhere.test"}
	for _, pair := range []string{"dns.servers=" + nameServer, "limits.min_free_disk=16MiB", "insecure_loopback_auth=true", "raft.heartbeat=1s",
		"listeners.smtp=" + ip + ":2525", "listeners.imap=" + ip + ":1143", "listeners.admin=" + ip + ":7402",
		"listeners.submission=", "listeners.submissions=", "listeners.imaps=", "listeners.pop3=", "listeners.pop3s=", "listeners.https=", "listeners.managesieve="} {
		m.flags = append(m.flags, "--set", pair)
	}
	t.Cleanup(func() {
		m.kill(t)
		if raw, _ := os.ReadFile(filepath.Join(m.data, "node.log")); t.Failed() {
			t.Logf("the end of the log of %s:\n%s", name, raw[max(0, len(raw)-3000):])
		}
	})
	return m
}

func (m *bareMachine) command(args ...string) *exec.Cmd {
	if args[0] == "init" || args[0] == "join" {
		args = slices.Concat(args[:1], m.flags, args[1:])
	}
	cmd := endWithTests(exec.Command(m.bin, slices.Concat(args, []string{"--config", m.config})...))
	cmd.Env = append(os.Environ(), m.env...)
	return cmd
}

// says demands an exit code and some words, and returns the standard output.
func (m *bareMachine) says(t testing.TB, exit int, text string, args ...string) string {
	t.Helper()
	var out, errs bytes.Buffer
	cmd := m.command(args...)
	cmd.Stdout, cmd.Stderr = &out, &errs
	err := cmd.Run()
	t.Logf("%s:\n%s%s", args[0], &errs, &out)
	if cmd.ProcessState.ExitCode() != exit || !strings.Contains(errs.String()+out.String(), text) {
		t.Errorf("%s ended with %v; want %d and %q", args[0], err, exit, text)
	}
	return out.String()
}

// pid is 0 if the node does not run. It goes by the command line, for a "join" that was killed may not have written node.pid.
func (m *bareMachine) pid() int {
	paths, _ := filepath.Glob("/proc/[0-9]*/cmdline")
	for _, path := range paths {
		if raw, _ := os.ReadFile(path); bytes.HasSuffix(raw, []byte("\x00serve\x00--config\x00"+m.config+"\x00")) {
			pid, _ := strconv.Atoi(filepath.Base(filepath.Dir(path)))
			return pid
		}
	}
	return 0
}

func (m *bareMachine) kill(t testing.TB) {
	t.Helper()
	await(t, "the node's end", func() bool {
		if pid := m.pid(); pid != 0 {
			_ = syscall.Kill(pid, syscall.SIGKILL)
			return false
		}
		release, err := identity.Lock(m.data)
		if err == nil {
			release()
		}
		return !errors.Is(err, identity.ErrInUse)
	})
}

func (m *bareMachine) holds(name string) bool {
	_, err := os.Stat(filepath.Join(m.data, name))
	return err == nil
}

// cutOff kills a command and its node as soon as a step is reached.
func (m *bareMachine) cutOff(t *testing.T, reached func() bool, args ...string) {
	t.Helper()
	var said bytes.Buffer
	cmd := m.command(args...)
	cmd.Stderr = &said
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	awaitPromptly(t, "the step", func() bool { return reached() || len(ended) > 0 })
	_ = cmd.Process.Kill()
	err := <-ended
	m.kill(t)
	if cmd.ProcessState.ExitCode() > 0 {
		t.Fatalf("%s ended with %v:\n%s", args[0], err, &said)
	}
}

// readmeCommands are the README's lines that begin with "sudo quorumail", by their next word.
func readmeCommands(t *testing.T) map[string][]string {
	t.Helper()
	raw, err := os.ReadFile("../../README.md")
	if err != nil {
		t.Fatal(err)
	}
	found := map[string][]string{}
	for line := range strings.SplitSeq(string(raw), "\n") {
		if rest, ok := strings.CutPrefix(line, "    sudo quorumail "); ok {
			found[words(rest)[0]] = words(rest)
		}
	}
	return found
}
