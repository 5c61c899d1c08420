package runas

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

var service = User{UID: 54321, GID: 54322}

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// layout returns a directory of the service user, and one of root with the file "secret".
func layout(t *testing.T) (own, roots string) {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	base := t.TempDir()
	own, roots = filepath.Join(base, "own"), filepath.Join(base, "roots")
	must(t, os.Chmod(filepath.Dir(base), 0o755), os.Chmod(base, 0o755), service.Give(own),
		os.Mkdir(roots, 0o700), os.WriteFile(filepath.Join(roots, "secret"), []byte("root's"), 0o600))
	return own, roots
}

func expectOwner(t *testing.T, want User, paths ...string) {
	t.Helper()
	for _, path := range paths {
		var st syscall.Stat_t
		must(t, syscall.Stat(path, &st))
		if got := (User{int(st.Uid), int(st.Gid)}); got != want {
			t.Errorf("%s belongs to %#v, want %#v", path, got, want)
		}
	}
}

func TestDoWritesOnlyAsTheUser(t *testing.T) {
	own, roots := layout(t)
	file, link := filepath.Join(own, "file"), filepath.Join(own, "link")
	must(t, os.Symlink(filepath.Join(roots, "secret"), link), service.Do(func() error { return os.WriteFile(file, nil, 0o600) }))
	expectOwner(t, service, file)
	if err := service.Do(func() error { return os.WriteFile(link, nil, 0o600) }); !errors.Is(err, fs.ErrPermission) {
		t.Errorf("a write through a link to root's file returned %v", err)
	}
	must(t, os.WriteFile(filepath.Join(roots, "later"), nil, 0o600))
	expectOwner(t, User{}, filepath.Join(roots, "later"))
}

func TestGiveRepairsFilesButFollowsNoLinks(t *testing.T) {
	own, roots := layout(t)
	secret, left := filepath.Join(roots, "secret"), filepath.Join(own, "state", "LOCK")
	must(t, os.Mkdir(filepath.Dir(left), 0o700), os.WriteFile(left, nil, 0o600), os.Symlink(roots, filepath.Join(own, "dir")),
		os.Symlink(secret, filepath.Join(own, "file")), os.Link(secret, filepath.Join(own, "hard")), service.Give(own))
	expectOwner(t, service, left, filepath.Dir(left))
	expectOwner(t, User{}, roots, secret)
}

func TestGiveTrustsOnlyRootsLinksInThePath(t *testing.T) {
	own, roots := layout(t)
	planted, trusted := filepath.Join(own, "planted"), filepath.Join(roots, "trusted")
	must(t, service.Do(func() error { return os.Symlink(roots, planted) }), os.Symlink("../new", trusted))
	for _, dir := range []string{planted, filepath.Join(planted, "below")} {
		if err := service.Give(dir); err == nil || !strings.Contains(err.Error(), "symbolic link") {
			t.Errorf("Give(%s) returned %v", dir, err)
		}
		if got := OwnerOf(dir); got != service {
			t.Errorf("OwnerOf(%s) = %#v", dir, got)
		}
	}
	expectOwner(t, User{}, roots)
	must(t, service.Give(filepath.Join(trusted, "backup")))
	expectOwner(t, service, filepath.Join(roots, "../new/backup"))
	expectOwner(t, User{}, filepath.Join(roots, "../new"))
}
