package identity

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	// Callers take os.ErrNotExist for a data directory without a node.
	if err == nil || !strings.Contains(err.Error(), text) || errors.Is(err, os.ErrNotExist) {
		t.Errorf("got %v, want an error with %q", err, text)
	}
}

func nodeWithBodyDir(t *testing.T) (dataDir, bodyDir string) {
	dataDir, bodyDir = t.TempDir(), filepath.Join(t.TempDir(), "bodies")
	must(t, PlaceBodies(dataDir, bodyDir))
	must(t, PlaceBodies(dataDir, bodyDir)) // a first start may be repeated
	must(t, New(true).Save(dataDir))
	return dataDir, bodyDir
}

func start(dataDir, bodyDir string) error {
	if err := PlaceBodies(dataDir, bodyDir); err != nil {
		return err
	}
	_, err := Load(dataDir, "test")
	return err
}

// Condition B5.
func TestNodeRefusesToStartWithoutItsBodies(t *testing.T) {
	dataDir, bodyDir := nodeWithBodyDir(t)
	_, foreign := nodeWithBodyDir(t)
	refused := func(text string) {
		t.Helper()
		wantError(t, start(dataDir, bodyDir), text)
		wantError(t, start(dataDir, ""), text)
		wantError(t, CheckLinkedBodies(dataDir), text)
	}
	must(t, os.Rename(bodyDir, bodyDir+".unmounted"))
	refused("is missing or empty")
	must(t, os.Mkdir(bodyDir, 0o700))
	refused("is missing or empty")
	must(t, errors.Join(os.Remove(bodyDir), os.Rename(foreign, bodyDir)))
	refused("belongs to another node")
	must(t, errors.Join(os.RemoveAll(bodyDir), os.Rename(bodyDir+".unmounted", bodyDir)))
	must(t, errors.Join(start(dataDir, bodyDir), start(dataDir, ""), CheckLinkedBodies(dataDir)))
}

func TestEditingBodyDirDoesNotMoveTheBodies(t *testing.T) {
	plain := t.TempDir()
	must(t, New(true).Save(plain))
	linked, bodyDir := nodeWithBodyDir(t)
	wantError(t, start(plain, t.TempDir()), "move-bodies")
	wantError(t, start(plain, bodyDir), "move-bodies")
	wantError(t, start(linked, t.TempDir()), "move-bodies")

	must(t, os.Rename(bodyDir, bodyDir+"2"))
	if must(t, start(linked, bodyDir+"2")); BodyDir(linked) != bodyDir+"2" {
		t.Errorf("after the disk was mounted elsewhere, the bodies are in %s", BodyDir(linked))
	}
}

func TestNewNodeRefusesTheBodiesOfAFormerNode(t *testing.T) {
	dataDir, bodyDir := nodeWithBodyDir(t)
	wantError(t, PlaceBodies(t.TempDir(), bodyDir), "another or a former node")
	must(t, errors.Join(os.Remove(filepath.Join(dataDir, File)), os.RemoveAll(filepath.Join(dataDir, "state"))))
	wantError(t, PlaceBodies(dataDir, bodyDir), "another node")
}

func TestHalfFinishedRecoveryStillOwnsItsBodies(t *testing.T) {
	dataDir, _ := nodeWithBodyDir(t)
	for _, dir := range marked {
		must(t, os.WriteFile(filepath.Join(dataDir, dir, MarkFile), []byte("new"), 0o600))
		must(t, CheckLinkedBodies(dataDir))
	}
}
