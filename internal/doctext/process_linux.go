package doctext

import (
	"os"
	"os/exec"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// lifetimeCPUTime is the kernel's limit for a worker. It leaves the last document its full time.
const lifetimeCPUTime = retireCPUTime + maxCPUTime + time.Second

// startSelf starts the running binary, even if an upgrade has replaced its file.
func startSelf(cmd *exec.Cmd, stdin *os.File) error {
	_, _ = unix.FcntlInt(stdin.Fd(), unix.F_SETPIPE_SZ, 1<<20) // only saves context switches
	cmd.Path, cmd.SysProcAttr = "/proc/self/exe", &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	return cmd.Start()
}

// cpuTimeOf reads the clock that clock_getcpuclockid(3) names.
func cpuTimeOf(pid int) (time.Duration, bool) {
	const schedulerClock = 2
	var t unix.Timespec
	err := unix.ClockGettime(int32(^pid<<3|schedulerClock), &t)
	return time.Duration(t.Nano()), err == nil
}
