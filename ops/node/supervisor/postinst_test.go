package supervisor

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/health"
)

// postinst runs the package's script with its paths in a folder of the test, and with functions in the place of the programs that it calls.
func postinst(t *testing.T, status []byte) string {
	t.Helper()
	script, err := os.ReadFile("../../packaging/postinst")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "node.toml"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	const programs = `getent() { :; }; systemctl() { :; }; quorumail() { printf %s "$STATUS"; return 1; }` + "\n"
	within := strings.NewReplacer("/etc/quorumail", ".", "/var/lib/quorumail", ".", "/var/spool/quorumail/maildrop", ".",
		"/run/systemd/system", ".", "deb-systemd-invoke", "echo invoked")
	cmd := exec.CommandContext(t.Context(), "sh", "-c", programs+within.Replace(string(script)), "postinst", "configure")
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "STATUS="+string(status))
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return string(out)
}

func TestPackageRestartsNoNodeThatIsNeeded(t *testing.T) {
	for _, c := range []struct {
		nodes, down     int
		older, restarts bool
	}{
		{nodes: 0, older: true, restarts: true}, {nodes: 1, restarts: true}, {nodes: 2, restarts: true}, {nodes: 3, restarts: true},
		{nodes: 3, down: 1}, {nodes: 3, down: 2, restarts: true}, {nodes: 5, down: 1, restarts: true},
		{nodes: 3, older: true, restarts: true}, {nodes: 3, down: 1, older: true},
	} {
		var facts health.Facts
		var status struct {
			admin.Status
			Health *health.Report `json:"health,omitempty"`
		}
		for i := range c.nodes {
			up := i >= c.down
			status.Members = append(status.Members, admin.Member{Voter: true, Alive: up})
			facts.Nodes = append(facts.Nodes, health.Node{Voter: true, Reached: up, Ready: up})
		}
		if !c.older {
			status.Health = new(health.Judge(facts))
		}
		raw, err := json.Marshal(status)
		if err != nil {
			t.Fatal(err)
		}
		if out := postinst(t, raw); strings.Contains(out, "invoked restart") != c.restarts || strings.Contains(out, "NOT restarted") == c.restarts {
			t.Errorf("%+v: %s", c, out)
		}
	}
}
