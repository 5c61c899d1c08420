package durable

import (
	"errors"
	"os"

	"github.com/cockroachdb/pebble/v2/vfs"
	"golang.org/x/sys/unix"
)

func fallocate(fd uintptr, punch bool, offset, length int64) error {
	if fd == vfs.InvalidFd {
		return errors.ErrUnsupported
	}
	var mode uint32
	if punch {
		mode = unix.FALLOC_FL_PUNCH_HOLE | unix.FALLOC_FL_KEEP_SIZE
	}
	for {
		if err := unix.Fallocate(int(fd), mode, offset, length); err != unix.EINTR {
			return os.NewSyscallError("fallocate", err)
		}
	}
}
