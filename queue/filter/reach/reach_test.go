package reach

import (
	"net"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestParse(t *testing.T) {
	for in, want := range map[string]string{
		"":                                   "",
		"127.0.0.1":                          "127.0.0.1:3310",
		"127.0.0.1:3311, /run/clamd.ctl":     "127.0.0.1:3311 /run/clamd.ctl",
		"[::1]:9 ::1":                        "[::1]:9 [::1]:3310",
		"Scanner.Example.ORG":                "scanner.example.org:3310",
		"inet:8891@127.0.0.1":                "127.0.0.1:8891",
		"inet6:8891@[::1]":                   "[::1]:8891",
		"tcp:127.0.0.1:3310 inet:3310":       "127.0.0.1:3310",
		"unix:/run/a.sock,local:/run/b.sock": "/run/a.sock /run/b.sock",
		"unix:run/a.sock":                    "!must be absolute",
		"127.0.0.1:0":                        "!invalid port",
		"127.0.0.1:milter":                   "!invalid port",
		"a_b c d!":                           "!not a valid address",
	} {
		got, err := Parse(in, 3310)
		if wrong, bad := strings.CutPrefix(want, "!"); bad {
			if err == nil || !strings.Contains(err.Error(), wrong) {
				t.Errorf("Parse(%q) = %v, %v; want an error about %q", in, got, err, wrong)
			}
			continue
		}
		if err != nil || strings.Join(got, " ") != want {
			t.Errorf("Parse(%q) = %v, %v; want %s", in, got, err, want)
		}
	}
}

func TestDialTriesTheOthers(t *testing.T) {
	dir := t.TempDir()
	gone, there := filepath.Join(dir, "gone"), filepath.Join(dir, "there")
	l, err := net.Listen("unix", there)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	d := NewDialer([]string{gone, there})
	for range 2 {
		c, err := d.Dial(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		c.Close()
	}
	if d.worked.Load() != 1 {
		t.Error("it does not remember which address answered")
	}
	if _, err := NewDialer([]string{gone, gone}).Dial(t.Context()); err == nil || !slices.Contains(strings.Fields(err.Error()), gone+":") {
		t.Errorf("nobody answers: %v, want an error that names the address", err)
	}
}
