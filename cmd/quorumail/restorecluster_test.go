package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/internal/runas"
	"github.com/quorumail/quorumail/queue/route/routetest"
)

// A backup of the first release is restored on a machine without a configuration.
func TestRestoreSetsUpABareMachine(t *testing.T) {
	t.Parallel()
	old := unpackRelease(t, releaseOfFormat2)
	m := newBareMachine(t, "a", routetest.Serve(t, routetest.New()))
	restore := slices.Concat([]string{"restore", filepath.Join(old.dir, "backup"), "--offline"}, m.flags)
	withKey := append(slices.Clone(restore), "--secrets-key", filepath.Join(old.dir, "data", "secrets.key"))

	m.says(t, exitFailed, "no completed backup", append([]string{"restore", old.dir}, m.flags...)...)
	if _, err := os.Stat(m.config); err == nil {
		t.Error("a failed restore left a configuration")
	}
	m.cutOff(t, func() bool { return m.holds("restoring") || m.holds("node.json") }, withKey...)
	m.cutOff(t, func() bool { return m.holds("node.pid") }, withKey...)
	got := as[restoredCluster](t, m.says(t, 0, "Continuing with the remaining steps", append(withKey, "--json")...))
	var codes []string
	for _, step := range got.NextSteps {
		codes = append(codes, step.Code)
	}
	if want := []string{"held-mail", "backups", "nodes", "dns", "format", "certificate", "tokens"}; !slices.Equal(codes, want) {
		t.Errorf("the next steps are %v, want %v", codes, want)
	}
	if got.PID != m.pid() || got.Format != 2 || got.HeldRecipients != 2 || len(got.Nodes) != 1 { // the third recipient was held before
		t.Errorf("restore printed %+v", got)
	}
	login(t, m.ip+":1143", old.Account)
	output := func(args ...string) string { return runCLI(t.Context(), m.bin, m.config, "", args...).output }
	if out := output("upgrade", "check", "--json"); !strings.Contains(out, `"cluster_version":2`) {
		t.Errorf("the format was raised: %s", out)
	}
	await(t, "the finding", func() bool { return strings.Contains(output("status"), "queue release --restored") })
	m.says(t, 0, "2 entries released", "queue", "release", "--restored", "--yes")
	await(t, "the end of the finding", func() bool { return !strings.Contains(output("status"), "--restored") })

	// The advice for a machine that has a node works as printed, and keeps that node's data.
	_, advice, _ := strings.Cut(output(restore...), "keep its data:\n")
	shell := exec.Command("sh", "-ec", strings.ReplaceAll(advice, "sudo ", ""))
	shell.Env = append(os.Environ(), "PATH="+filepath.Dir(m.bin)+":"+os.Getenv("PATH"))
	if out, err := shell.CombinedOutput(); err != nil || !strings.Contains(string(out), "is serving clients") {
		t.Errorf("the advice\n%s\nended with %v:\n%s", advice, err, out)
	}
	if kept, _ := filepath.Glob(m.data + ".before-restore-*/node.json"); len(kept) != 1 {
		t.Errorf("the former data is in %v", kept)
	}
}

func TestOfflineCommandsKeepOwnership(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	t.Parallel()
	old, service := unpackRelease(t, releaseOfFormat8), runas.User{UID: 54321, GID: 54321}
	m := newBareMachine(t, "a", "")
	home, source := filepath.Dir(m.data), filepath.Join(old.dir, "backup")
	// service.Give would switch the user of this whole process, in which other tests run.
	createData := func() error {
		return errors.Join(os.MkdirAll(m.data, 0o700), os.Chown(m.data, service.UID, service.GID))
	}
	text := fmt.Sprintf("name = \"a\"\nhostname = \"a.example.org\"\ndata_dir = %q\n", m.data)
	if err := errors.Join(os.Chmod(filepath.Dir(home), 0o755), os.Chmod(home, 0o755), os.Chmod(old.dir, 0o755), os.WriteFile(m.config, []byte(text), 0o644),
		exec.Command("chmod", "-R", "a+rX", source).Run(), createData()); err != nil {
		t.Fatal(err)
	}
	expectOwner := func(uid int, dirs ...string) {
		t.Helper()
		for _, dir := range dirs {
			if err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
				if got := runas.OwnerOf(path); got.UID != uid {
					t.Errorf("%s belongs to %v", path, got)
				}
				return err
			}); err != nil {
				t.Error(err)
			}
		}
	}
	m.cutOff(t, func() bool { return m.holds("blobs") }, "restore", source)
	expectOwner(service.UID, m.data)
	if !m.holds("node.json") || m.holds("restored.json") {
		m.says(t, 0, "Start the node", "restore", source)
	}
	expectOwner(service.UID, m.data)
	expectOwner(0, source)

	if err := os.Chown(filepath.Join(m.data, "blobs", "LOCK"), 0, 0); err != nil { // as an earlier version left it
		t.Fatal(err)
	}
	m.says(t, exitFailed, "needs no recovery", "recover", "--yes")
	expectOwner(service.UID, m.data)
	m.says(t, exitFailed, "is not empty", "backup", "--offline", old.dir)
	expectOwner(0, old.dir)
	copied := filepath.Join(home, "new", "backup")
	m.says(t, 0, "", "backup", "--offline", copied)
	m.says(t, 0, "", "backup", "verify", copied)
	expectOwner(service.UID, m.data, copied)

	// Root alone can reach this directory if it cannot lend its right to read, as in a container.
	private := filepath.Join(home, "private")
	if err := os.Mkdir(private, 0o700); err != nil {
		t.Fatal(err)
	}
	confined := func(args ...string) {
		t.Helper()
		c := endWithTests(exec.Command("setpriv", append([]string{"--bounding-set=-dac_read_search"}, m.command(args...).Args...)...))
		if out, err := c.CombinedOutput(); err != nil {
			t.Fatalf("%v ended with %v:\n%s", args, err, out)
		}
		expectOwner(service.UID, m.data)
	}
	hidden := filepath.Join(private, "backup")
	confined("backup", "--offline", hidden)
	confined("backup", "verify", hidden)
	if err := errors.Join(os.RemoveAll(m.data), createData()); err != nil {
		t.Fatal(err)
	}
	confined("restore", hidden)
}
