package bodymove

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/internal/runas"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/node/identity"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/blob/blobtest"
	"github.com/quorumail/quorumail/store/durable"
)

const bodyBytes = 100 << 10

// testNode is a data directory with real bodies.
type testNode struct {
	t      *testing.T
	cfg    *config.Config
	root   string
	bodies []blobtest.Body
	made   uint64
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Fatalf("got %v, want an error with %q", err, text)
	}
}

func newNode(t *testing.T) *testNode {
	root := t.TempDir()
	n := &testNode{t: t, cfg: &config.Config{DataDir: filepath.Join(root, "data")}, root: root}
	must(t, identity.New(true).Save(n.cfg.DataDir))
	n.runOnce(2)
	return n
}

func (n *testNode) path(name string) string { return filepath.Join(n.root, name) }

// start opens the bodies as a node does, and checks that all of them are there.
func (n *testNode) start() (d *blob.Disk, stop func()) {
	t := n.t
	t.Helper()
	release, err := identity.Lock(n.cfg.DataDir)
	must(t, err)
	must(t, identity.PlaceBodies(n.cfg.DataDir, n.cfg.BodyDir))
	id, err := identity.Load(n.cfg.DataDir, "test")
	must(t, err)
	must(t, id.CountStart(n.cfg.DataDir))
	d, err = blob.Open(blob.Config{Dir: identity.Bodies(n.cfg.DataDir), SegmentBytes: 64 << 10})
	must(t, err)
	for _, b := range n.bodies {
		must(t, blobtest.Check(d, b))
	}
	return d, func() { must(t, d.Close()); release() }
}

func (n *testNode) deliver(d *blob.Disk, count int) {
	for range count {
		n.made++
		b := blobtest.Make(n.t, n.made, bodyBytes)
		must(n.t, blobtest.Put(d, b, false))
		n.bodies = append(n.bodies, b)
	}
}

func (n *testNode) runOnce(deliveries int) {
	n.t.Helper()
	d, stop := n.start()
	defer stop()
	n.deliver(d, deliveries)
}

func (n *testNode) move() *Move {
	return &Move{Node: n.cfg, Switched: func(dir string) error { n.cfg.BodyDir = dir; return nil }}
}

// finish runs a move that must complete and leave nothing behind.
func (n *testNode) finish(to string) Result {
	t := n.t
	t.Helper()
	m := n.move()
	r, err := m.Run(t.Context(), to)
	if must(t, err); !r.Done || identity.BodyDir(n.cfg.DataDir) != to || present(m.former()) || present(m.next()) {
		t.Fatalf("the move is not complete: %+v", r)
	}
	return r
}

// age makes the files look as if the node had written them long ago.
func (n *testNode) age() {
	files, err := listStore(identity.Bodies(n.cfg.DataDir))
	must(n.t, err)
	for name := range files {
		must(n.t, os.Chtimes(filepath.Join(identity.Bodies(n.cfg.DataDir), name), time.Time{}, time.Now().Add(-time.Hour)))
	}
}

func TestMostIsCopiedWhileTheNodeRuns(t *testing.T) {
	n := newNode(t)
	d, stop := n.start()
	n.deliver(d, 20)
	n.age()
	m := n.move()
	var done, total int64
	m.Progress = func(d, t int64) { done, total = d, t }
	first, err := m.Run(t.Context(), n.path("disk"))
	if must(t, err); first.Done || first.CopiedBytes < 5*bodyBytes || done != total || total == 0 || identity.BodiesLinked(n.cfg.DataDir) {
		t.Fatalf("while the node runs: %+v, progress %d of %d", first, done, total)
	}
	deleted := n.bodies[0].ID
	n.bodies = n.bodies[1:]
	must(t, d.Delete(deleted))
	n.deliver(d, 1)
	stop()

	if second := n.finish(n.path("disk")); second.CopiedBytes > first.CopiedBytes/2 {
		t.Errorf("copied %d bytes while stopped, after %d while running", second.CopiedBytes, first.CopiedBytes)
	}
	d, stop = n.start()
	defer stop()
	if has, err := d.Has(deleted); has || err != nil || d.Stats().Rebuilt {
		t.Errorf("deleted body is back: %v, %v; index rebuilt: %v", has, err, d.Stats().Rebuilt)
	}
}

// After each interruption the node must start with all its mail, also mail that arrives before the
// move is repeated.
func TestMoveSurvivesAnInterruptionAtEveryStep(t *testing.T) {
	errDied := errors.New("died")
	routes := [][2]string{{"data/blobs", "disk"}}
	if os.Getenv("QUORUMAIL_LONG") != "" {
		routes = append(routes, [2]string{"disk", "other"}, [2]string{"disk", "data/blobs"})
	}
	for _, route := range routes {
		t.Run(fmt.Sprint(route), func(t *testing.T) {
			t.Parallel()
			for steps := 0; ; steps++ {
				n := newNode(t)
				from, to := n.path(route[0]), n.path(route[1])
				n.finish(from)
				m, left := n.move(), steps
				m.onStep = func() error {
					if left--; left < 0 {
						return errDied
					}
					return nil
				}
				_, err := m.Run(t.Context(), to)
				if err == nil {
					return
				}
				if !errors.Is(err, errDied) {
					t.Fatalf("step %d: %v", steps, err)
				}
				n.runOnce(1)
				n.finish(to)
				n.runOnce(0)
				if rest := identity.FirstEntry(from); route[0] == "disk" && rest != "" {
					t.Fatalf("step %d: %s is left in the old directory", steps, rest)
				}
			}
		})
	}
}

func TestMoveContinuesBetweenItsTwoRenames(t *testing.T) {
	n := newNode(t)
	m := n.move()
	m.onStep = func() error {
		if !present(m.current()) {
			return errors.New("died")
		}
		return nil
	}
	_, err := m.Run(t.Context(), n.path("disk"))
	wantError(t, err, "died")
	_, err = identity.Load(n.cfg.DataDir, "test")
	wantError(t, err, "was interrupted")
	n.finish(n.path("disk"))
	n.runOnce(0)
}

func TestNodeStartsAlthoughItsConfigurationWasNotUpdated(t *testing.T) {
	n := newNode(t)
	n.finish(n.path("disk"))
	m := n.move()
	m.Switched = func(string) error { return errors.New("read-only") }
	_, err := m.Run(t.Context(), n.path("other"))
	wantError(t, err, "read-only")
	n.runOnce(1)
	n.finish(n.path("other"))
	n.runOnce(0)
	n.finish(identity.Bodies(n.cfg.DataDir))
	n.runOnce(0)
}

// Each interruption leaves the node's mark in both directories. Then the one in use is lost.
func TestB5NodeDoesNotStartOnAnOutdatedCopy(t *testing.T) {
	for name, interrupt := range map[string]func(*testNode, *Move) (used, outdated string){
		"before the switch": func(n *testNode, m *Move) (string, string) {
			m.onStep = func() error {
				if m.holds(m.next(), identity.MarkFile) {
					return errors.New("died")
				}
				return nil
			}
			return n.path("a"), n.path("b")
		},
		"after the switch": func(n *testNode, m *Move) (string, string) {
			m.Switched = func(string) error { return errors.New("died") }
			return n.path("b"), n.path("a")
		},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNode(t)
			n.finish(n.path("a"))
			m, dir := n.move(), n.cfg.DataDir
			used, outdated := interrupt(n, m)
			_, err := m.Run(t.Context(), n.path("b"))
			wantError(t, err, "died")
			n.runOnce(1)

			must(t, errors.Join(os.Rename(used, n.path("found")), os.Remove(identity.Bodies(dir))))
			if err = identity.PlaceBodies(dir, outdated); err == nil {
				_, err = identity.Load(dir, "test")
				wantError(t, err, "outdated copy")
				wantError(t, identity.CheckLinkedBodies(dir), "outdated copy")
			}
			n.cfg.BodyDir = n.path("found")
			n.runOnce(0)
		})
	}
}

func TestOtherFilesAmongTheBodiesAreKept(t *testing.T) {
	n := newNode(t)
	must(t, os.WriteFile(filepath.Join(identity.Bodies(n.cfg.DataDir), "notes.txt"), nil, 0o600))
	if r := n.finish(n.path("disk")); !slices.Equal(identity.Entries(r.Leftover), []string{"notes.txt"}) {
		t.Errorf("%q has %q", r.Leftover, identity.Entries(r.Leftover))
	}
	n.runOnce(0)
}

func TestUnsuitableTargetsAreRefused(t *testing.T) {
	n, neighbour := newNode(t), newNode(t)
	must(t, errors.Join(os.MkdirAll(n.path("home/photos"), 0o700), os.WriteFile(n.path("home/moving.txt"), nil, 0o600)))
	for to, text := range map[string]string{
		n.path("home"):                         "contains other files",
		n.root:                                 "contains other files",
		n.path("data/bodies"):                  "choose a directory outside",
		identity.Bodies(neighbour.cfg.DataDir): "another or a former node",
	} {
		_, err := n.move().Run(t.Context(), to)
		wantError(t, err, text)
	}
	m := n.move()
	m.freeBytes = func(string) (uint64, error) { return 1024, nil }
	_, err := m.Run(t.Context(), n.path("disk"))
	wantError(t, err, "choose a larger disk")
	_, err = n.move().Run(t.Context(), n.path("other"))
	wantError(t, err, "has begun")
	must(t, os.Rename(n.path("disk"), n.path("unmounted")))
	_, err = n.move().Run(t.Context(), n.path("disk"))
	wantError(t, err, "mount its disk")
	must(t, os.Rename(n.path("unmounted"), n.path("disk")))

	if found, leftover, err := n.move().Cancel(); !found || leftover != "" || err != nil || identity.FirstEntry(n.path("disk")) != "" {
		t.Errorf("cancel: %v, %q, %v", found, leftover, err)
	}
	n.finish(n.path("other"))
	n.runOnce(0)
	neighbour.runOnce(0)
}

func TestRootLeavesAllFilesToTheNodesUser(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	n, user := newNode(t), runas.User{UID: 12345, GID: 12345}
	must(t, errors.Join(os.Chmod(filepath.Dir(n.root), 0o755), os.Chmod(n.root, 0o755), user.Give(n.cfg.DataDir)))
	n.finish(n.path("mount/bodies"))
	for _, dir := range []string{n.cfg.DataDir, n.path("mount/bodies")} {
		must(t, filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
			if owner := runas.OwnerOf(path); owner != user {
				t.Errorf("%s belongs to %v", path, owner)
			}
			return err
		}))
	}
}

func TestCopyKeepsHolesAndIsVerified(t *testing.T) {
	dir := t.TempDir()
	source, target := filepath.Join(dir, "source"), filepath.Join(dir, "target")
	content := make([]byte, 3*chunkBytes+5)
	content[0], content[2*blockBytes], content[2*chunkBytes-1] = 1, 2, 3
	must(t, os.WriteFile(source, content, 0o600))

	damage := newCopier(func(int) error { return os.WriteFile(target+".part", []byte{9}, 0o600) })
	if err := damage.copyFile(source, target, time.Now()); !errors.Is(err, errMismatch) || present(target) || present(target+".part") {
		t.Fatalf("a damaged copy: %v", err)
	}
	must(t, newCopier(func(int) error { return nil }).copyFile(source, target, time.Now()))
	got, err := os.ReadFile(target)
	must(t, err)
	info, err := os.Stat(target)
	if must(t, err); !bytes.Equal(got, content) || durable.AllocatedBytes(info) > chunkBytes {
		t.Errorf("the copy differs, or takes %d bytes", durable.AllocatedBytes(info))
	}
}
