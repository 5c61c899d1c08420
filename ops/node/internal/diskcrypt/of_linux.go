package diskcrypt

import (
	"path/filepath"

	"github.com/moby/sys/mountinfo"
	"golang.org/x/sys/unix"
)

// Of returns how a directory is encrypted.
func Of(dir string) Encryption {
	dir, err := filepath.Abs(dir)
	if err == nil {
		dir, err = filepath.EvalSymlinks(dir)
	}
	if err != nil {
		return Unknown
	}
	var stat unix.Statx_t
	if unix.Statx(unix.AT_FDCWD, dir, 0, 0, &stat) == nil && stat.Attributes&unix.STATX_ATTR_ENCRYPTED != 0 {
		return FSCrypt
	}
	mounts, err := mountinfo.GetMounts(nil)
	if err != nil {
		return Unknown
	}
	return sysfs("/sys").ofMount(mountOf(mounts, dir))
}
