//go:build !linux

package doctext

import (
	"os"
	"os/exec"
	"time"
)

// lifetimeCPUTime is for one document, because a worker that cannot be measured is not reused.
const lifetimeCPUTime = maxCPUTime

func startSelf(cmd *exec.Cmd, _ *os.File) error {
	cmd.Path, cmd.Err = os.Executable()
	return cmd.Start()
}

func cpuTimeOf(int) (time.Duration, bool) { return 0, false }
