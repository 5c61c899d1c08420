package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/cluster/clustertest"
)

func TestManageSieveClients(t *testing.T) {
	clustertest.OnlyLong(t, "runs several other programs")
	c := startCluster(t, 3, 0)
	an := c.Accounts[0]
	port := func(node int) string { return strings.TrimPrefix(c.Nodes[node].ManageSieve, "127.0.0.1:") }

	t.Run("as Thunderbird's add-on", func(t *testing.T) {
		needTool(t, "python3")
		runTool(t, nil, "python3", "testdata/managesieve.py", c.CA, port(0), an.Address, an.Password)
	})
	t.Run("sievelib", func(t *testing.T) {
		if exec.Command("/usr/bin/python3", "-c", "import sievelib").Run() != nil {
			t.Skip("needs python3-sievelib")
		}
		runTool(t, strings.NewReader(`
import sys, sievelib.managesieve
c = sievelib.managesieve.Client("127.0.0.1", int(sys.argv[1]))
assert c.connect(sys.argv[2], sys.argv[3], starttls=True)
assert not c.putscript("a", 'keep;\nfileinto "x";') and c.errmsg.startswith(b'line 2: fileinto: needs require "fileinto"'), c.errmsg
assert c.havespace("a", 5) and c.putscript("a", "keep;") and c.setactive("a")
assert c.listscripts() == ("a", []) and c.getscript("a") == "keep;"
assert not c.deletescript("a") and c.errcode == b"ACTIVE"
c.logout()
`), "/usr/bin/python3", "-", port(1), an.Address, an.Password)
	})
	t.Run("what sieve-connect has put outlives the node", func(t *testing.T) {
		needTool(t, "sieve-connect")
		const script = "require \"fileinto\";\r\nif header :matches \"subject\" \"*đơn*\" { fileinto \"Archive\"; }\r\n"
		file := filepath.Join(t.TempDir(), "rules.sieve")
		if err := os.WriteFile(file, []byte(script), 0o600); err != nil {
			t.Fatal(err)
		}
		connect := func(node int, args ...string) string {
			return runTool(t, strings.NewReader(an.Password+"\n"), "sieve-connect", append(args, "--nosrv", "--server", "127.0.0.1", "--port", port(node),
				"--tlscafile", c.CA, "--tlshostname", "localhost", "--user", an.Address, "--passwordfd", "0", "--remotesieve", "rules")...)
		}
		leader := c.leader()
		follower := (leader + 1) % 3
		connect(follower, "--upload", "--localsieve", file)
		connect(follower, "--activate")
		c.kill(follower)
		if got := connect(leader, "--download", "--localsieve", "-"); !strings.Contains(got, "*đơn*") {
			t.Errorf("the script is %q", got)
		}
		if err := deliver(c.Nodes[leader].SMTP, "sender@example.net", an.Address, []byte("From: sender@example.net\r\nSubject: hóa đơn 7\r\n\r\nx\r\n")); err != nil {
			t.Fatal(err)
		}
		if got := len(fetchFolder(t, login(t, c.Nodes[leader].IMAP, an), "Archive")); got != 1 {
			t.Errorf("%d messages were filed, want 1", got)
		}
	})
}
