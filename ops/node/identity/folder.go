package identity

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"time"
)

// Exists tells whether a data folder holds a node.
func Exists(dataDir string) bool { return holds(dataDir, File) }

// Joining tells whether the node of a data folder has begun to join a cluster, and does not know yet that it is a member.
func Joining(dataDir string) bool { return holds(dataDir, JoiningFile) }

func holds(dataDir, name string) bool {
	_, err := os.Stat(filepath.Join(dataDir, name))
	return err == nil
}

// ErrInUse says that another process has the data folder.
var ErrInUse = errors.New("this node is already running")

// InUse is ErrInUse with advice.
func InUse(dataDir string) error {
	return fmt.Errorf("%w: another quorumail process is using %s. Run \"quorumail status\" to see its status. A second node on this machine needs its own configuration and data directory", ErrInUse, dataDir)
}

// Lock keeps other processes from a data folder until release is called or this one ends. It waits a moment for one that is just ending.
func Lock(dataDir string) (release func(), err error) {
	dir, err := os.Open(dataDir)
	if err != nil {
		return nil, err
	}
	for range 20 {
		// A file system that cannot lock folders is no obstacle: the stores lock their own files.
		if err := syscall.Flock(int(dir.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); !errors.Is(err, syscall.EWOULDBLOCK) {
			return func() { _ = dir.Close() }, nil
		}
		time.Sleep(25 * time.Millisecond)
	}
	_ = dir.Close()
	return nil, InUse(dataDir)
}
