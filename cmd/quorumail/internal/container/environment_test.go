package container

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/node"
)

const testSecret = "9f1c7e5ab04d4c3f8e2a6b7d5c1e0f34"

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// wantError checks that err contains text, or is nil if text is empty.
func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if (err == nil) != (text == "") || err != nil && !strings.Contains(err.Error(), text) {
		t.Errorf("got error %v, want %q", err, text)
	}
}

func tryNew(t *testing.T, env ...string) (*Container, error) {
	return New(append([]string{"QUORUMAIL_HOSTNAME=mail1.example.org"}, env...), node.Options{ConfigFile: filepath.Join(t.TempDir(), "node.toml")})
}

func newContainer(t *testing.T, env ...string) *Container {
	t.Helper()
	c, err := tryNew(t, env...)
	must(t, err)
	c.log = slog.New(slog.DiscardHandler)
	return c
}

func fileWith(t *testing.T, content string) string {
	path := filepath.Join(t.TempDir(), "file")
	must(t, os.WriteFile(path, []byte(content), 0o600))
	return path
}

func TestEnvironmentSetsKeys(t *testing.T) {
	c := newContainer(t, "quorumail_log_format=json\r", "QUORUMAIL_LISTENERS_POP3=", "QUORUMAIL_DELIVERY_PORT=2525",
		"QUORUMAIL_NAME_FILE="+fileWith(t, "\xff\xfen\x002\x00\r\x00\n\x00"), "QUORUMAIL_PEERS=n20.lan, N2.lan 2001:db8::1",
		"QUORUMAIL_PORT=tcp://192.0.2.1:25", "QUORUMAIL_PORT_25_TCP_ADDR=192.0.2.1", "QUORUMAIL_SERVICE_HOST=192.0.2.1",
		"QUORUMAIL_PEERS_SERVICE_PORT_CLUSTER=7400", "QUORUMAIL_DRILL_PAUSE=1s", "QUORUMAIL_JOIN_TOKEN_FILE=/deleted/after/use")
	if cfg := c.Config; cfg.Log.Format != "json" || cfg.Listeners.POP3 != "" || cfg.Delivery.Port != 2525 || cfg.Cluster.Advertise != "n2.lan:7400" {
		t.Errorf("configuration: %+v", cfg)
	}
	if got := strings.Join(c.others(), " "); got != "n20.lan:7403 [2001:db8::1]:7403" {
		t.Errorf("other peers: %s", got)
	}
}

// A new key could clash with the suffix _FILE, a table's name or a variable that is ignored.
func TestEveryKeyHasAVariable(t *testing.T) {
	text, err := config.InForce(fileWith(t, newContainer(t).configText))
	must(t, err)
	table := ""
	for line := range strings.Lines(text) {
		if line[0] == '[' {
			table = strings.Trim(line, "[]\n") + "."
		} else if key, _, ok := strings.Cut(line, " = "); ok {
			name := prefix + strings.ToUpper(strings.ReplaceAll(table+key, ".", "_"))
			if v, err := readEnvironment([]string{name + "=x"}).values(); v[table+key] != "x" {
				t.Errorf("%s gives %v, %v", name, v, err)
			}
		}
	}
}

func TestBadEnvironment(t *testing.T) {
	for env, want := range map[string]string{
		"QUORUMAIL_LOG_LEVLE=debug":                     "QUORUMAIL_LOG_LEVLE: unknown key",
		"QUORUMAIL_JOIN_SECERT=" + testSecret:           "QUORUMAIL_JOIN_SECRET,",
		"QUORUMAIL_PORT=25":                             "QUORUMAIL_PORT: unknown key",
		"QUORUMAIL_LOG_LEVEL=loud":                      "QUORUMAIL_LOG_LEVEL: ",
		"QUORUMAIL_DELIVERY_PORT=smtp":                  "QUORUMAIL_DELIVERY_PORT: expected",
		"QUORUMAIL_HOSTNAME_FILE=/x":                    "use only one",
		"QUORUMAIL_PEERS=http://mail1":                  "is not HOST or HOST:PORT",
		"QUORUMAIL_JOIN_SECRET=short":                   "at least 32",
		"QUORUMAIL_JOIN_SECRET=" + testSecret:           "requires QUORUMAIL_PEERS",
		"QUORUMAIL_JOIN_SECRET_FILE=" + testSecret:      "no such file",
		"QUORUMAIL_JOIN_SECRET_FILE=" + fileWith(t, ""): "is empty",
		"QUORUMAIL_JOIN_SECRET_FILE=" + t.TempDir():     "is a directory",
	} {
		_, err := tryNew(t, env)
		if wantError(t, err, want); err != nil && strings.Contains(err.Error(), testSecret) {
			t.Errorf("the error shows the secret: %v", err)
		}
	}
}
