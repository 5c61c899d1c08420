//go:build linux

package packaging

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// administrator is the user that testdata/customize-root creates.
	administrator = "alex"
	home          = "/home/" + administrator

	// patience bounds every wait. It only catches hangs: no step is judged by its duration.
	patience = 4 * time.Minute

	password    = "correct horse battery staple"
	s3SecretKey = "the secret key of the bucket"
)

// answers are what the administrator types when the output ends with a prompt.
var answers = []struct {
	prompt *regexp.Regexp
	answer string
}{
	{regexp.MustCompile(`Type yes to (continue|go on): $`), "yes"},
	{regexp.MustCompile(`\[Y/n\] $|\[y/N\] $`), "y"},
	{regexp.MustCompile(`\w.* \[[^\]\n]+\]: $`), ""}, // accept the proposal
	{regexp.MustCompile(`((New|Retype new) password|Once more): $`), password},
	{regexp.MustCompile(`Enter the [\w ]*secret[\w ]*: $`), s3SecretKey},
}

// A transcript collects output. It is safe for concurrent use.
type transcript struct {
	mu   sync.Mutex
	text strings.Builder
}

func (w *transcript) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.text.Write(p)
}

func (w *transcript) String() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return strings.ReplaceAll(w.text.String(), "\r", "")
}

// A session is a command line that the administrator has typed into a terminal.
type session struct {
	machine *machine
	line    string
	output  transcript
	done    chan struct{} // closed when the command has exited and err is set
	err     error
}

// start types a command line and returns while it runs.
func (m *machine) start(line string) *session {
	t := m.t
	t.Helper()
	terminal, device := m.openTerminal()
	defer device.Close()
	cgroup, err := os.Open(m.cgroup + "/session")
	must(t, err)
	defer cgroup.Close()

	cmd := exec.Command("nsenter", "--all", "--target", strconv.Itoa(m.init.Pid),
		"setpriv", "--reuid", administrator, "--regid", administrator, "--init-groups", "--reset-env",
		"env", "--chdir", home, "LANG=C.UTF-8", "setsid", "--ctty", "bash", "-o", "pipefail", "-c", line)
	cmd.Env = []string{"PATH=/usr/bin:/bin", "TERM=dumb"}
	cmd.Stdin, cmd.Stdout, cmd.Stderr = device, device, device
	cmd.SysProcAttr = &syscall.SysProcAttr{UseCgroupFD: true, CgroupFD: int(cgroup.Fd()), Setsid: true}
	must(t, cmd.Start())

	s := &session{machine: m, line: line, done: make(chan struct{})}
	go func() {
		defer close(s.done)
		defer terminal.Close()
		s.converse(terminal)
		s.err = cmd.Wait()
	}()
	return s
}

// openTerminal returns both ends of a new pseudo-terminal of the machine.
func (m *machine) openTerminal() (terminal, device *os.File) {
	t := m.t
	t.Helper()
	terminal, err := os.OpenFile(m.live("/dev/pts/ptmx"), os.O_RDWR|unix.O_NOCTTY, 0)
	must(t, err)
	fd := int(terminal.Fd())
	must(t, unix.IoctlSetPointerInt(fd, unix.TIOCSPTLCK, 0))
	must(t, unix.IoctlSetWinsize(fd, unix.TIOCSWINSZ, &unix.Winsize{Row: 200, Col: 200}))
	n, err := unix.IoctlGetInt(fd, unix.TIOCGPTN)
	must(t, err)
	device, err = os.OpenFile(m.live("/dev/pts/"+strconv.Itoa(n)), os.O_RDWR|unix.O_NOCTTY, 0)
	must(t, err)
	return terminal, device
}

// converse records the output and answers prompts until the terminal is closed.
func (s *session) converse(terminal *os.File) {
	buf, lastLine := make([]byte, 32<<10), ""
	for {
		n, err := terminal.Read(buf)
		if err != nil {
			return
		}
		s.output.Write(buf[:n])
		lastLine += string(buf[:n])
		lastLine = lastLine[strings.LastIndexByte(lastLine, '\n')+1:]
		for _, a := range answers {
			if a.prompt.MatchString(lastLine) {
				fmt.Fprintln(terminal, a.answer)
				lastLine = ""
			}
		}
	}
}

// result waits for the command and returns its output.
func (s *session) result() (string, error) {
	select {
	case <-s.done:
		return s.output.String(), s.err
	case <-time.After(patience):
		return s.output.String(), fmt.Errorf("still running after %v", patience)
	}
}

// wait is result for a command that must succeed.
func (s *session) wait() string {
	s.machine.t.Helper()
	out, err := s.result()
	if err != nil {
		s.machine.t.Fatalf("%s$ %s: %v\n%s", s.machine.name, s.line, err, out)
	}
	return out
}

// await waits until the output matches pattern, and returns the first group.
func (s *session) await(pattern *regexp.Regexp) (group string) {
	m := s.machine
	m.t.Helper()
	m.waitFor("the output of "+s.line, func() error {
		exited := isClosed(s.done)
		if match := pattern.FindStringSubmatch(s.output.String()); match != nil {
			group = match[1]
			return nil
		}
		err := fmt.Errorf("no match for %s in:\n%s", pattern, &s.output)
		if exited {
			m.t.Fatalf("%s$ %s: %v", m.name, s.line, err)
		}
		return err
	})
	return group
}

// run runs a command line that must succeed, and returns its output.
func (m *machine) run(line string) string {
	m.t.Helper()
	return m.start(line).wait()
}

// try runs a command line that may fail.
func (m *machine) try(line string) (string, error) {
	m.t.Helper()
	return m.start(line).result()
}

// waitFor polls until check returns nil.
func (m *machine) waitFor(what string, check func() error) {
	m.t.Helper()
	deadline := time.Now().Add(patience)
	for pause := 20 * time.Millisecond; ; pause = min(2*pause, time.Second) {
		err := check()
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			m.t.Fatalf("%s: timed out waiting for %s: %v", m.name, what, err)
		}
		<-time.After(pause)
	}
}
