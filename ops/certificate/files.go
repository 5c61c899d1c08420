package certificate

import (
	"crypto/tls"
	"fmt"
	"os"
	"syscall"
	"time"

	"github.com/quorumail/quorumail/ops/config"
)

// files is the certificate that the configuration names. Whatever renews it need not start the node again.
type files struct {
	cert, key string
	of        [2]fileMark // what was read last
}

// fileMark tells versions of a file apart.
type fileMark struct {
	modified time.Time
	bytes    int64
	inode    uint64
}

func (f *files) advice() string { return "install a new certificate at " + f.cert }

func (f *files) look(before *tls.Certificate) (*tls.Certificate, error) {
	marks, err := f.marks()
	if err != nil {
		return nil, err
	}
	if before != nil && marks == f.of {
		return before, nil
	}
	pair, err := config.ReadKeyPair(f.cert, f.key)
	if err != nil {
		return nil, fmt.Errorf("read the certificate %s: %w", f.cert, err)
	}
	f.of = marks
	return &pair, nil
}

func (f *files) marks() (m [2]fileMark, err error) {
	for i, path := range []string{f.cert, f.key} {
		info, err := os.Stat(path)
		if err != nil {
			return m, fmt.Errorf("check the certificate files: %w", err)
		}
		m[i] = fileMark{modified: info.ModTime(), bytes: info.Size(), inode: inode(info)}
	}
	return m, nil
}

// inode tells a file that was renamed into place apart from one that was changed within the clock's grain.
func inode(info os.FileInfo) uint64 {
	if s, ok := info.Sys().(*syscall.Stat_t); ok {
		return s.Ino
	}
	return 0
}
