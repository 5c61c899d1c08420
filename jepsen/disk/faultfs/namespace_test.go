package faultfs

import (
	"os/exec"
	"syscall"
	"testing"
	"time"
)

// The package test and the fault tests create mount namespaces while other tests have disks mounted.
func TestCrashDoesNotWaitForAnotherMountNamespace(t *testing.T) {
	b := mount(t, false)
	holder := exec.Command("sleep", "600")
	holder.SysProcAttr = &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNS}
	b.must(holder.Start())
	defer func() { _ = holder.Process.Kill(); _ = holder.Wait() }()
	release := time.AfterFunc(time.Minute, func() { _ = holder.Process.Kill() })
	b.crash(KeepNone)
	if !release.Stop() {
		t.Error("Crash returned only when the other namespace had ended")
	}
}
