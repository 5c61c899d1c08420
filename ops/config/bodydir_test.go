package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestSetBodyDirChangesOneLine(t *testing.T) {
	const head, tail = "name = \"n1\"\nhostname = \"n1.example.org\"\ndata_dir = \"data\" # mine\n", "[log]\nlevel = \"warn\"\n"
	for _, c := range []struct{ name, before, dir, after string }{
		{"add", "", "/srv/$1", "body_dir = \"/srv/$1\"\n"},
		{"uncomment", "# body_dir = \"\"\n", "/srv/a", "body_dir = \"/srv/a\"\n"},
		{"replace", " body_dir='/srv/a'\n", "/srv/b", "body_dir = \"/srv/b\"\n"},
		{"remove", "body_dir = \"/srv/a\"\n", "", "# body_dir = \"\"\n"},
		{"quoted key", "\"body_dir\" = \"/srv/a\"\n", "/srv/b", "\"body_dir\" = \"/srv/a\"\n"},
	} {
		path := filepath.Join(t.TempDir(), "node.toml")
		if err := os.WriteFile(path, []byte(head+c.before+tail), 0o640); err != nil {
			t.Fatal(err)
		}
		if err := SetBodyDir(path, c.dir); (err == nil) != strings.Contains(c.after, c.dir) {
			t.Errorf("%s: %v", c.name, err)
		}
		got, _ := os.ReadFile(path)
		if info, err := os.Stat(path); err != nil || info.Mode() != 0o640 || string(got) != head+c.after+tail {
			t.Errorf("%s: got %q, %v", c.name, got, err)
		}
	}
}
