package main

import (
	"os"
	"regexp"

	"golang.org/x/sys/unix"
)

const (
	tmpfsDir = "/dev/shm"
	// tmpfsMinBytes leaves room for the largest tests of several packages at once.
	tmpfsMinBytes = 4 << 30
)

// needsDisk matches the packages whose tests keep a real file system: those that run the binary as
// an administrator would, and those whose code looks at the file system or its paths.
var needsDisk = regexp.MustCompile(`^(cmd/|jepsen/|ops/(backup|packaging|node/install)|store/durable|protocol/web/ui$)`)

// tmpfsTempDir creates a temporary directory in memory for the tests of the package in dir. It
// returns "" if they must use the disk. Many tests spend most of their time waiting for fsync,
// which proves nothing there: crash tests use file systems of their own that drop unsynced writes.
func tmpfsTempDir(dir string) string {
	var fs unix.Statfs_t
	if needsDisk.MatchString(dir) || unix.Statfs(tmpfsDir, &fs) != nil || fs.Flags&unix.ST_NOEXEC != 0 || fs.Bavail*uint64(fs.Bsize) < tmpfsMinBytes {
		return ""
	}
	tmp, err := os.MkdirTemp(tmpfsDir, "t") // short, because the paths of Unix sockets are limited
	if err != nil {
		return ""
	}
	_ = os.Chmod(tmp, os.ModeSticky|0o777) // as /tmp; only tests that switch the user need it
	return tmp
}
