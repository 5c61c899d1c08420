package clustertest

import (
	"errors"
	"io/fs"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/quorumail/quorumail/store/durable"
)

func contentOf(t *testing.T, v *Volume, path string) string {
	t.Helper()
	raw, err := durable.Disk{FS: v.Mount(nil)}.ReadFile(path, 1<<20)
	if errors.Is(err, fs.ErrNotExist) {
		return "(absent)"
	}
	if err != nil {
		t.Fatal(err)
	}
	return string(raw)
}

func TestKillKeepsUnsyncedDataForALaterPowerLoss(t *testing.T) {
	v := NewVolume()
	disk := durable.Disk{FS: v.Mount(nil)}
	if err := disk.WriteFile("/log", []byte("synced"), 0o600); err != nil {
		t.Fatal(err)
	}
	f, err := disk.FS.OpenReadWrite("/log", vfs.WriteCategoryUnspecified)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := f.WriteAt([]byte(", unsynced"), 6); err != nil {
		t.Fatal(err)
	}
	v.Kill()
	if err := durable.SyncFile(f); err != nil { // by the dead process, so it has no effect
		t.Fatal(err)
	}
	if got := contentOf(t, v, "/log"); got != "synced, unsynced" {
		t.Errorf("after the kill: %q", got)
	}
	v.PowerLoss(0, rand.New(rand.NewPCG(1, 1)))
	if got := contentOf(t, v, "/log"); got != "synced" {
		t.Errorf("after the power loss: %q", got)
	}
}

func TestPowerLossAtEveryWriteOfAReplacement(t *testing.T) {
	before, after := strings.Repeat("a", 3*blockBytes), strings.Repeat("b", 3*blockBytes)
	seen := map[string]bool{}
	for seed := range uint64(100) {
		v, left := NewVolume(), int(seed%6)
		if err := (durable.Disk{FS: v.Mount(nil)}).WriteFile("/file", []byte(before), 0o600); err != nil {
			t.Fatal(err)
		}
		disk := durable.Disk{FS: v.Mount(func(Write) error {
			if left--; left == -1 {
				v.PowerLoss(50, rand.New(rand.NewPCG(seed, 0)))
			}
			return nil
		})}
		if err := disk.WriteFile("/file", []byte(after), 0o600); err != nil {
			t.Fatal(err)
		}
		seen[contentOf(t, v, "/file")] = true
	}
	if len(seen) != 2 || !seen[before] || !seen[after] {
		t.Errorf("got %d different contents, want the old and the new one", len(seen))
	}
}
