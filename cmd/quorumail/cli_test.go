package main

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"

	"github.com/quorumail/quorumail/ops/sendmail"
)

// cliResult is what a command printed, and its exit status.
type cliResult struct {
	stdout string
	output string // standard output and standard error
	exit   int
}

// runCLI runs a command of the binary bin with the configuration file config. Where that makes no
// difference, the command runs in the test's process, which saves the start of a large binary.
func runCLI(ctx context.Context, bin, config, stdin string, args ...string) cliResult {
	var stdout bytes.Buffer
	var output lockedBuffer
	in, out := strings.NewReader(stdin), io.MultiWriter(&stdout, &output)
	args = slices.Concat(args, []string{"--config", config})
	if needsProcess(bin, args) {
		cmd := endWithTests(exec.CommandContext(ctx, bin, args...))
		cmd.Stdin, cmd.Stdout, cmd.Stderr = in, out, &output
		if err := cmd.Run(); cmd.ProcessState == nil {
			return cliResult{output: err.Error(), exit: -1}
		}
		return cliResult{stdout.String(), output.String(), cmd.ProcessState.ExitCode()}
	}
	err := runInProcess(ctx, in, out, &output, args)
	if err != nil {
		printFinalError(&output, err)
	}
	return cliResult{stdout.String(), output.String(), cmp.Or(sendmail.ExitStatus(err), exitCode(err))}
}

// needsProcess reports whether bin is another build than this one, or the command may open a
// node's data directory. A process that another test forks would inherit the directory's lock.
func needsProcess(bin string, args []string) bool {
	own, _ := binary() // an error leaves it empty
	return bin != own || os.Getenv("QUORUMAIL_BINARY") != "" || slices.Contains(args, "--offline") ||
		slices.Contains([]string{"init", "join", "serve", "restore", "recover", "promote"}, args[0])
}

func runInProcess(ctx context.Context, stdin io.Reader, stdout, stderr io.Writer, args []string) error {
	root := rootCommand()
	root.SetIn(stdin)
	root.SetOut(stdout)
	root.SetErr(stderr)
	root.SetArgs(args)
	return root.ExecuteContext(ctx)
}

// lockedBuffer is a buffer for several goroutines.
type lockedBuffer struct {
	mu  sync.Mutex
	buf bytes.Buffer // guarded by mu
}

func (b *lockedBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buf.Write(p)
}

func (b *lockedBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buf.String()
}

// cli runs a command on node i, whatever its exit status.
func (c *devCluster) cli(i int, args ...string) cliResult {
	return runCLI(c.t.Context(), c.Bin, c.configOf(i), "", args...)
}

// command runs a command that must succeed, and returns its output.
func (c *devCluster) command(i int, args ...string) string {
	c.t.Helper()
	r := c.cli(i, args...)
	if r.exit != 0 {
		c.t.Fatalf("%s: exit status %d\n%s", strings.Join(args, " "), r.exit, r.output)
	}
	return strings.TrimSpace(r.output)
}

// fails runs a command that must fail, and returns its output.
func (c *devCluster) fails(i int, args ...string) string {
	c.t.Helper()
	r := c.cli(i, args...)
	if r.exit == 0 {
		c.t.Errorf("%s succeeded:\n%s", strings.Join(args, " "), r.output)
	}
	return r.output
}

// cli runs a command on the node, whatever its exit status.
func (l *lone) cli(args ...string) cliResult {
	return runCLI(l.t.Context(), l.bin, l.config, "", args...)
}
