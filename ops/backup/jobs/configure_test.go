package jobs

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/backup/repository"
	"github.com/quorumail/quorumail/ops/seal"
	"github.com/quorumail/quorumail/store"
)

func remoteTarget(location string) (r admin.BackupConfigureRequest) {
	r.Location = location
	return r
}

func TestRemoteAdministratorStaysWithinBackupDirs(t *testing.T) {
	s, root := newSite(t), t.TempDir()
	allowed, outside := filepath.Join(root, "backup"), filepath.Join(root, "backup-other")
	s.ok(errors.Join(os.Mkdir(allowed, 0o700), os.Mkdir(outside, 0o700), os.Symlink(outside, filepath.Join(allowed, "link"))))
	s.a.cfg.Directories = []string{allowed}
	for _, location := range []string{outside, root, allowed + "/../backup-other", allowed + "/link", allowed + "/link/new", "backup"} {
		for _, dryRun := range []bool{true, false} {
			r := remoteTarget(location)
			r.DryRun = dryRun
			if _, err := s.a.configure(t.Context(), r); err == nil || !strings.Contains(err.Error(), "backup_dirs") {
				t.Errorf("%s: %v", location, err)
			}
		}
	}
	if written, _ := os.ReadDir(outside); len(written) > 0 {
		t.Errorf("written outside: %v", written)
	}
	adopt := remoteTarget(allowed + "/theirs")
	adopt.Adopt = true
	if _, err := s.a.configure(t.Context(), adopt); !errors.Is(err, store.ErrInvalid) {
		t.Errorf("adopting another directory: %v", err)
	}
	adopt.Location = s.dir
	if _, err := s.a.configure(t.Context(), adopt); err != nil {
		t.Errorf("adopting the current target: %v", err)
	}
	token := admin.WithCaller(t.Context(), admin.Caller{Via: admin.ViaToken, Scope: admin.Scope{Site: true}})
	if _, err := s.a.configure(token, remoteTarget(allowed+"/nightly")); !errors.Is(err, store.ErrDenied) {
		t.Errorf("with a token: %v", err)
	}
}

func TestRemoteTargetIsTestedAndThenSet(t *testing.T) {
	s, allowed := newSite(t), t.TempDir()
	key, err := seal.ParseKey(seal.RandomKey())
	s.ok(err)
	s.a.cfg.Directories, s.a.cfg.Sealer = []string{allowed}, &seal.Sealer{}
	s.a.cfg.Sealer.Use(key)
	file, err := repository.NewKeyFile()
	s.ok(err)
	r := remoteTarget(allowed + "/nightly")
	r.AgeKey, r.DryRun = string(file), true
	tested, err := s.a.configure(t.Context(), r)
	if left, _ := os.ReadDir(r.Location); err != nil || tested.Location != s.dir || len(left) > 0 {
		t.Fatalf("the test left %v and the target %s: %v", left, tested.Location, err)
	}
	r.DryRun = false
	if set, err := s.a.configure(t.Context(), r); err != nil || set.Location != r.Location || !set.Encrypted {
		t.Fatalf("%+v, %v", set, err)
	}
	if _, err := s.a.configure(t.Context(), remoteTarget(allowed+"/plain")); !errors.Is(err, store.ErrInvalid) {
		t.Errorf("dropping the encryption silently: %v", err)
	}
	other, err := repository.NewKeyFile()
	s.ok(err)
	r.AgeKey, r.DryRun = string(other), true
	if _, err := s.a.configure(t.Context(), r); err == nil || !strings.Contains(err.Error(), "different key") {
		t.Errorf("testing with another key: %v", err)
	}
}

// Nothing is dialed: the place is only checked, sealed and opened again.
func TestRemoteS3TargetKeepsRefusingLinkLocalAddresses(t *testing.T) {
	s := newSite(t)
	key, err := seal.ParseKey(seal.RandomKey())
	s.ok(err)
	s.a.cfg.Sealer = &seal.Sealer{}
	s.a.cfg.Sealer.Use(key)
	local := admin.BackupPlace{Location: "https://s3.invalid/backups", AccessKey: "key", SecretKey: "secret"}
	remote, err := s.a.confine(admin.BackupTargetRequest{BackupPlace: local}, "")
	if err != nil || !remote.NoLinkLocal {
		t.Fatalf("%+v, %v", remote, err)
	}
	for _, want := range []admin.BackupPlace{local, remote} {
		at, err := s.a.sealPlace(want)
		s.ok(err)
		if got, err := s.a.unseal(at); err != nil || got != want {
			t.Errorf("got %+v, %v; want %+v", got, err, want)
		}
	}
}
