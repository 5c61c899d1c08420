package identity

import (
	"encoding/json"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
)

func TestIdentityKeepsWhatItDoesNotKnow(t *testing.T) {
	dir := t.TempDir()
	if err := New(true).Save(dir); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(dir, File)
	read := func() (fields map[string]any) {
		t.Helper()
		raw, err := os.ReadFile(path)
		if err == nil {
			err = json.Unmarshal(raw, &fields)
		}
		if err != nil {
			t.Fatal(err)
		}
		return fields
	}
	want := read()
	want["format"], want["recovered_from"], want["site"] = 1.0, []any{"a", "b"}, map[string]any{"rack": 7.0}
	raw, err := json.Marshal(want)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, raw, 0o600); err != nil {
		t.Fatal(err)
	}
	id, err := Load(dir, "v1.0")
	if err != nil {
		t.Fatal(err)
	}
	if err := id.CountStart(dir); err != nil {
		t.Fatal(err)
	}
	want["starts"] = 2.0
	if got := read(); !reflect.DeepEqual(got, want) {
		t.Errorf("rewritten as %v, want %v", got, want)
	}
}

func TestFolderOfANewerProgramIsRefused(t *testing.T) {
	dir := t.TempDir()
	id := New(true)
	id.Format, id.Program = Format+1, "v9.1"
	if err := id.Save(dir); err != nil {
		t.Fatal(err)
	}
	_, err := Load(dir, "v1.0")
	if err == nil || !strings.Contains(err.Error(), "run quorumail v9.1 or newer") || !strings.Contains(err.Error(), dir) {
		t.Errorf("got %v", err)
	}
}
