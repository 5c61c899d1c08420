package runas

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// maxLinks bounds the symbolic links in one path, as Linux does.
const maxLinks = 40

// ofFileSystem reports whether a name belongs to the file system rather than to its content.
func ofFileSystem(name string) bool {
	return slices.Contains([]string{"lost+found", ".snapshot", ".zfs"}, name)
}

// Give makes the user the owner of dir and of the files and directories in it, and creates dir if
// necessary. The caller must know that dir holds nothing else. Give changes nothing to which only
// a link leads, except for root's own symbolic links in the path of dir. It may call Do.
func (u User) Give(dir string) error {
	if os.Geteuid() != 0 || u.IsRoot() {
		return nil
	}
	f, err := u.openDir(dir)
	if err == nil {
		err = errors.Join(u.giveTree(f), f.Close())
	}
	if err != nil {
		return fmt.Errorf("make %s the owner of %s: %w", u, dir, err)
	}
	return nil
}

func openAt(dir *os.File, name string, flags int) (*os.File, error) {
	path := filepath.Join(dir.Name(), name)
	fd, err := unix.Openat(int(dir.Fd()), name, flags|unix.O_RDONLY|unix.O_NOFOLLOW|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	return os.NewFile(uintptr(fd), path), nil
}

// openDir opens dir one component at a time, so that no link can be slipped in, and creates the
// missing ones. After another user's link, it accepts only a directory that u already owns.
func (u User) openDir(dir string) (*os.File, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	at, err := os.Open("/")
	rest := strings.Split(dir, "/")
	for links := 0; err == nil && len(rest) > 0; {
		parent, name := at, rest[0]
		if rest = rest[1:]; name == "" {
			continue
		}
		var st unix.Stat_t
		statErr := unix.Fstatat(int(parent.Fd()), name, &st, unix.AT_SYMLINK_NOFOLLOW)
		switch {
		case errors.Is(statErr, fs.ErrNotExist):
			at, err = u.createDir(parent, name, len(rest) == 0)
		case st.Mode&unix.S_IFMT != unix.S_IFLNK:
			at, err = openAt(parent, name, unix.O_DIRECTORY)
		case st.Uid != 0 || links == maxLinks:
			_ = parent.Close() // it was only read
			return u.openOwnDir(dir, filepath.Join(parent.Name(), name))
		default:
			var target string
			if at, target, err = followLink(parent, name); err == nil {
				links, rest = links+1, append(strings.Split(strings.TrimRight(target, "/"), "/"), rest...)
			}
		}
		_ = parent.Close() // it was only read
	}
	return at, err
}

// followLink returns the target of a symbolic link, and the directory at which that path starts.
func followLink(dir *os.File, name string) (start *os.File, target string, err error) {
	buf := make([]byte, unix.PathMax)
	n, err := unix.Readlinkat(int(dir.Fd()), name, buf)
	if err != nil {
		return nil, "", err
	}
	if target = string(buf[:n]); filepath.IsAbs(target) {
		start, err = os.Open("/")
	} else {
		start, err = openAt(dir, ".", unix.O_DIRECTORY)
	}
	return start, target, err
}

// createDir creates the directory as the user where it can: a network file system may refuse root.
// Other parents stay root's, and the user can pass through them whatever the umask is.
func (u User) createDir(parent *os.File, name string, last bool) (*os.File, error) {
	mkdir := func() error { return unix.Mkdirat(int(parent.Fd()), name, 0o700) }
	if u.Do(mkdir) == nil {
		return openAt(parent, name, unix.O_DIRECTORY)
	}
	if err := mkdir(); err != nil {
		return nil, &fs.PathError{Op: "mkdir", Path: filepath.Join(parent.Name(), name), Err: err}
	}
	f, err := openAt(parent, name, unix.O_DIRECTORY)
	if err == nil && !last {
		_ = f.Chmod(0o755) // some file systems have no modes
	}
	return f, err
}

func (u User) openOwnDir(dir, link string) (*os.File, error) {
	f, err := os.OpenFile(dir, os.O_RDONLY|unix.O_DIRECTORY, 0)
	if err == nil {
		if info, err := f.Stat(); err == nil && uidOf(info) == u.UID {
			return f, nil
		}
		_ = f.Close() // it was only read
	}
	return nil, fmt.Errorf("%s is a symbolic link that root does not own: give the real path instead", link)
}

func (u User) giveTree(f *os.File) error {
	var st unix.Stat_t
	if err := unix.Fstat(int(f.Fd()), &st); err != nil {
		return err
	}
	isDir := st.Mode&unix.S_IFMT == unix.S_IFDIR
	// A second hard link may be anywhere. A sticky directory, such as /tmp, is shared.
	shared := !isDir && st.Nlink > 1 || isDir && st.Mode&unix.S_ISVTX != 0
	if int(st.Uid) != u.UID && !shared {
		if err := f.Chown(u.UID, u.GID); err != nil {
			return err
		}
	}
	if !isDir {
		return nil
	}
	entries, err := f.ReadDir(-1)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if ofFileSystem(e.Name()) || !e.IsDir() && !e.Type().IsRegular() {
			continue
		}
		child, err := openAt(f, e.Name(), 0)
		if err == nil {
			err = errors.Join(u.giveTree(child), child.Close())
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) { // a running node deletes files
			return err
		}
	}
	return nil
}

// Check returns an error if this process does not run as root, and dir or anything in it belongs
// to another user and cannot be written. A directory that does not exist passes.
func Check(dir string) error {
	if os.Geteuid() == 0 {
		return nil
	}
	return filepath.WalkDir(dir+"/", func(path string, e fs.DirEntry, err error) error {
		if err != nil {
			return nil // the caller's own access reports it better
		}
		if e.IsDir() && ofFileSystem(e.Name()) {
			return fs.SkipDir
		}
		info, err := e.Info()
		if err != nil || !e.IsDir() && !e.Type().IsRegular() || uidOf(info) == os.Geteuid() || unix.Access(path, unix.R_OK|unix.W_OK) == nil {
			return nil
		}
		return fmt.Errorf("%s belongs to %s and cannot be written: run this command with sudo, which also corrects the ownership", filepath.Clean(path), ownerOf(info))
	})
}
