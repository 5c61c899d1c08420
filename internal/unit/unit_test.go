package unit

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAdvice(t *testing.T) {
	const booted, packaged, override = "run/systemd/system/x", "usr/lib/systemd/system/quorumail.service", "etc/systemd/system/quorumail.service"
	const systemctl = "sudo systemctl start quorumail"
	for _, tt := range []struct {
		name, config, start string
		files               map[string]string
	}{
		{"package", configFile, systemctl, map[string]string{booted: "", packaged: "[Unit]"}},
		{"no flag", "", systemctl, map[string]string{booted: "", packaged: "[Unit]"}},
		{"unclean path", "/etc/quorumail/../quorumail//node.toml", systemctl, map[string]string{booted: "", packaged: "[Unit]"}},
		{"another node", "/srv/my mail/n.toml", "quorumail serve --config '/srv/my mail/n.toml'", map[string]string{booted: "", packaged: "[Unit]"}},
		{"container", configFile, "quorumail serve", map[string]string{packaged: "[Unit]"}},
		{"no package", configFile, "quorumail serve", map[string]string{booted: ""}},
		{"masked", configFile, "quorumail serve", map[string]string{booted: "", packaged: "[Unit]", override: ""}},
	} {
		root := t.TempDir()
		for name, content := range tt.files {
			path := filepath.Join(root, name)
			if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		a := adviceIn(root, tt.config)
		if a.Start != tt.start || a.Managed == strings.Contains(fmt.Sprint(a), "quorumail serve") {
			t.Errorf("%s: %+v", tt.name, a)
		}
	}
}
