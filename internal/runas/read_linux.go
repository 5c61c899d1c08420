package runas

import (
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// keepReadAccess enables CAP_DAC_READ_SEARCH, which the change of the effective user ID has
// disabled (capabilities(7)). This fails in a binary with cgo and in containers without that
// capability. The process then reads only what the user can read.
func keepReadAccess() {
	header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	var sets [2]unix.CapUserData
	if unix.Capget(&header, &sets[0]) != nil {
		return
	}
	sets[0].Effective, sets[1].Effective = sets[0].Permitted&(1<<unix.CAP_DAC_READ_SEARCH), 0
	_, _, _ = syscall.AllThreadsSyscall(unix.SYS_CAPSET, uintptr(unsafe.Pointer(&header)), uintptr(unsafe.Pointer(&sets[0])), 0)
}
