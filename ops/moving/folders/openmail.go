package folders

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"syscall"
)

// openMail opens a file with mail. An administrator imports folders that belong to users: a link in them must not bring in somebody else's mail, and a
// pipe would never end.
func openMail(path string) (*os.File, error) {
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	if info, err := f.Stat(); err != nil || !info.Mode().IsRegular() {
		return nil, errors.Join(err, &os.PathError{Op: "open", Path: path, Err: errors.New("not a regular file")}, f.Close())
	}
	return f, nil
}

// readBeside reads a list that a program keeps beside the mail, with the same care.
func readBeside(path string) ([]byte, error) {
	f, err := openMail(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(f)
}

// readMailDir lists a folder; none where its name is a link.
func readMailDir(dir string) ([]os.DirEntry, error) {
	if info, err := os.Lstat(dir); err != nil || !info.IsDir() {
		return nil, err
	}
	return os.ReadDir(dir)
}

// followed is the path that an administrator typed, which may be a link.
func followed(path string) string {
	if real, err := filepath.EvalSymlinks(path); err == nil {
		return real
	}
	return path
}
