package crash

import (
	"context"
	"log/slog"
	"os"
	"os/exec"
	"path"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/quorumail/quorumail/internal/doctext"
	"github.com/quorumail/quorumail/internal/task"
)

const (
	pauseVariable = "QUORUMAIL_DRILL_PAUSE"
	// runningImage is the binary of this process, even after an upgrade has replaced the file.
	runningImage = "/proc/self/exe"
	askTimeout   = 2 * time.Second
)

// Prepare returns a function that ends this process, and the name of its method. The function
// returns only if it fails. pause is how long the node stays away if it restarts itself.
func Prepare(ctx context.Context, pause time.Duration, log *slog.Logger) (method string, crash func(), err error) {
	binary, err := os.Executable()
	if err != nil {
		return "", nil, err
	}
	end := func() error {
		doctext.StopIdleWorkers()
		return syscall.Exec(binary, os.Args, append(os.Environ(), pauseVariable+"="+pause.String()))
	}
	if method = "exec"; replaced(binary) {
		binary = runningImage // a drill must not upgrade the node
	} else if restartedBySystemd(ctx) {
		method, end = "sigkill", func() error { return syscall.Kill(os.Getpid(), syscall.SIGKILL) }
	}
	return method, func() {
		if err := end(); err != nil {
			log.Error("failed to end the process for a drill", "pkg", "crash", "err", err)
		}
	}, nil
}

// Pause waits if a drill has started this process. It reports false if ctx ends first.
func Pause(ctx context.Context, log *slog.Logger) bool {
	pause, err := time.ParseDuration(os.Getenv(pauseVariable))
	if err != nil {
		return true
	}
	_ = os.Unsetenv(pauseVariable) // fails only for an invalid name
	log.Info("restarted by a failover drill; waiting while the other nodes elect a leader", "pkg", "crash", "pause", pause)
	return task.Sleep(ctx, pause)
}

// replaced reports whether the file is no longer the binary that is running.
func replaced(binary string) bool {
	running, err := os.Stat(runningImage)
	if err != nil {
		return false // there is no /proc
	}
	file, err := os.Stat(binary)
	return err != nil || !os.SameFile(running, file)
}

// restartedBySystemd asks systemd, because a drop-in file can change what the packaged unit says.
func restartedBySystemd(ctx context.Context) bool {
	cgroups, err := os.ReadFile("/proc/self/cgroup")
	if err != nil || os.Getenv("INVOCATION_ID") == "" {
		return false
	}
	unit := path.Base(strings.TrimSpace(string(cgroups)))
	if !strings.HasSuffix(unit, ".service") {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, "systemctl", "show", "--property=MainPID,Restart,RestartPreventExitStatus", "--", unit)
	cmd.Env = []string{} // with NOTIFY_SOCKET, systemctl would report its own exit as the node's
	out, err := cmd.Output()
	return err == nil && restarts(string(out), os.Getpid())
}

// restarts reports whether a unit with these properties restarts process pid after SIGKILL; see
// the table under Restart= in systemd.service(5).
func restarts(properties string, pid int) bool {
	lines := strings.Split(properties, "\n")
	has := func(line string) bool { return slices.Contains(lines, line) }
	return has("MainPID="+strconv.Itoa(pid)) && has("RestartPreventExitStatus=") &&
		slices.ContainsFunc([]string{"Restart=always", "Restart=on-failure", "Restart=on-abnormal", "Restart=on-abort"}, has)
}
