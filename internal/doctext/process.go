package doctext

import (
	"bufio"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"
)

// cpuCheckPeriod is how far a document can exceed maxCPUTime.
const cpuCheckPeriod = 50 * time.Millisecond

// process is the parent's side of a worker. It has one user at a time.
type process struct {
	cmd           *exec.Cmd
	stdin, stdout *os.File
	in            *bufio.Writer // to stdin
	out           *bufio.Reader // from stdout
	exited        chan struct{} // closed when cmd.ProcessState is set

	documents int
	cpu       time.Duration // as of the last call of measure
	expiry    *time.Timer   // runs while the worker is idle
}

func startProcess() (*process, error) {
	input, stdin, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer input.Close()
	stdout, output, err := os.Pipe()
	if err != nil {
		return nil, errors.Join(err, stdin.Close())
	}
	defer output.Close()
	p := &process{stdin: stdin, stdout: stdout, exited: make(chan struct{}),
		in: bufio.NewWriterSize(stdin, 256<<10), out: bufio.NewReaderSize(stdout, 64<<10),
		cmd: &exec.Cmd{Args: []string{os.Args[0], WorkerArgument}, Env: []string{"GOMAXPROCS=1", "GOTRACEBACK=none"}, Stdin: input, Stdout: output}}
	started := make(chan error)
	go func() {
		runtime.LockOSThread() // Linux kills the worker when the thread that started it ends
		defer runtime.UnlockOSThread()
		started <- startSelf(p.cmd, input)
		_ = p.cmd.Wait() // ProcessState has the result
		close(p.exited)
	}()
	if err := <-started; err != nil {
		return nil, errors.Join(err, stdin.Close(), stdout.Close())
	}
	return p, nil
}

// extract returns up to maxBytes of a document's text. It stops the worker unless the worker has
// finished the document within the limits.
func (p *process) extract(ctx context.Context, document io.Reader, maxBytes int) (string, error) {
	p.documents++
	done, killed := make(chan struct{}), make(chan bool)
	go func() { killed <- p.watch(ctx, done) }()
	var text strings.Builder
	err := p.send(document)
	finished := err == nil && readFrames(&text, p.out, maxBytes) == nil
	close(done)
	if <-killed || !finished || !p.measure() {
		p.stop()
		err = errors.Join(err, p.outsideCause())
	}
	return text.String(), errors.Join(err, ctx.Err())
}

// send succeeds when the worker confirms that it has the whole document. No parser has seen the
// document until then, so it is not to blame for a failure. The random receipt keeps what is left
// of an earlier answer from being taken for this document's text.
func (p *process) send(document io.Reader) error {
	var receipt, echo [receiptBytes]byte
	_, _ = rand.Read(receipt[:])  // never fails
	_, _ = p.in.Write(receipt[:]) // the error is sticky
	frames := frameWriter{p.in}
	if err := frames.Copy(io.LimitReader(document, maxDocumentBytes)); err != nil {
		return err
	}
	if err := frames.End(); err != nil {
		return err
	}
	if _, err := io.ReadFull(p.out, echo[:]); err != nil || echo != receipt {
		return errors.New("the worker did not confirm the document")
	}
	return nil
}

// watch kills the worker if ctx ends or the document's CPU time is used up before done is closed.
func (p *process) watch(ctx context.Context, done <-chan struct{}) (killed bool) {
	for limit := p.cpu + maxCPUTime; p.cpu < limit; p.measure() {
		select {
		case <-done:
			return false
		case <-ctx.Done():
			p.stop()
			return true
		case <-time.After(cpuCheckPeriod):
		}
	}
	_ = p.cmd.Process.Kill() // the pipe stays open, because its text counts
	select {
	case <-done:
	case <-ctx.Done():
		p.stop()
	}
	return true
}

// measure updates the CPU time. It reports whether the worker is running and can be measured.
func (p *process) measure() (running bool) {
	var cpu time.Duration
	select {
	case <-p.exited:
		if state := p.cmd.ProcessState; state != nil {
			cpu = state.UserTime() + state.SystemTime()
		}
	default:
		cpu, running = cpuTimeOf(p.cmd.Process.Pid)
	}
	if cpu > p.cpu {
		workers.cpu.Add(int64(cpu - p.cpu))
		p.cpu = cpu
	}
	return running
}

// stop ends the worker and waits for it. It may be called again.
func (p *process) stop() {
	_, _, _ = p.cmd.Process.Kill(), p.stdin.Close(), p.stdout.Close() // they fail if there is nothing to do
	<-p.exited
	p.measure()
}

// outsideCause returns an error if a stopped worker ended for a reason that no document can cause,
// as when systemd signals all processes of the service.
func (p *process) outsideCause() error {
	state := p.cmd.ProcessState
	if state == nil {
		return errors.New("the worker's exit status is unknown")
	}
	if state.ExitCode() == exitUnconfined {
		return errors.New("the worker cannot limit its resources")
	}
	status, _ := state.Sys().(syscall.WaitStatus)
	if slices.Contains([]syscall.Signal{syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP}, status.Signal()) {
		return fmt.Errorf("the worker was stopped: %v", state)
	}
	return nil
}
