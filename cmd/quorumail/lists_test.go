package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/cluster/clustertest"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/dev"
)

// The hash is by "openssl passwd -6".
const (
	listedPassword = "an-old-password"
	listedHash     = "$6$DxMSR896gX5v1AOY$l2w0MGSQVpVyGe5kOwbygF3fqEUjx8kCqnZ6jXqSmUYSL6dryAh5VXwNTx3Cs9RGIKoxPbL9X6gpmUeYBmcf51"
)

// writeAccountList writes NAME.csv with NAME0@example.test and so on.
func writeAccountList(t testing.TB, name, password string, accounts int) (path string) {
	list := []byte("Email;Họ và tên;Mật khẩu\r\n")
	for i := range accounts {
		list = fmt.Appendf(list, "%s%d@example.test;Nguyễn Văn An;%s\r\n", name, i, password)
	}
	path = filepath.Join(t.TempDir(), name+".csv")
	if err := os.WriteFile(path, list, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestListsOnThreeNodes(t *testing.T) {
	clustertest.OnlyLong(t, "starts a cluster")
	c := startCluster(t, 3, 0)
	exists := func(address string) bool {
		return c.admin(1, "account.show", admin.AccountRequest{Address: address}, nil) == nil
	}
	hashOf := func(address string) string {
		_, rest, _ := strings.Cut(c.command(1, "account", "export", "--hashes"), address)
		return strings.Split(rest, "\n")[0]
	}

	hashed := writeAccountList(t, "hashed", listedHash, 1)
	if out := c.command(0, "account", "import", hashed); exists("hashed0@example.test") || !strings.Contains(out, "1 to create") {
		t.Errorf("without --yes: %s", out)
	}
	c.command(0, "account", "import", hashed, "--yes")
	atWork(t, c.Nodes[2], dev.Account{Address: "hashed0@example.test", Password: listedPassword}, `assert c.select()[0] == "OK"`)
	if got := hashOf("hashed0@"); !strings.Contains(got, "{ARGON2ID}") {
		t.Errorf("after a login: %s", got)
	}

	c.command(0, "account", "import", writeAccountList(t, "given", listedPassword, 51), "--yes")
	c.until("a full hash without a login", func() bool { return strings.Contains(hashOf("given7@"), "{ARGON2ID}") })

	const accounts = 1000
	random := writeAccountList(t, "random", "", accounts)
	killed := exec.Command(c.Bin, "account", "import", random, "--yes", "--config", c.configOf(0))
	if err := killed.Start(); err != nil {
		t.Fatal(err)
	}
	awaitPromptly(t, "the first account", func() bool { return exists("random0@example.test") })
	c.kill(0)
	_ = killed.Process.Kill()
	_ = killed.Wait()
	c.leader()
	c.command(1, "account", "import", random, "--yes")
	raw, err := os.ReadFile(strings.TrimSuffix(random, ".csv") + "-passwords.csv")
	rows := strings.Fields(string(raw))
	if err != nil || len(rows) != 1+accounts {
		t.Fatalf("%d rows of passwords: %v", len(rows), err)
	}
	for i := 1; i <= accounts; i += 111 {
		address, password, _ := strings.Cut(rows[i], ",")
		if err := loginOver("imap", c.Nodes[2], dev.Account{Address: address, Password: password}); err != nil {
			t.Errorf("%s: %v", address, err)
		}
	}
}

// BenchmarkAccountList imports 10,000 accounts into three nodes, preview included. It compares that with a list so short that each password gets its
// full hash at once. Given passwords come last, for the node goes on hashing them.
func BenchmarkAccountList(b *testing.B) {
	c := startCluster(b, 3, 0)
	lists := 0
	for _, l := range []struct {
		name, password string
		accounts       int
	}{{"short", listedPassword, 50}, {"hashed", listedHash, 10_000}, {"random", "", 10_000}, {"given", listedPassword, 10_000}} {
		b.Run(l.name, func(b *testing.B) {
			seconds := func() float64 {
				s, err := c.spent(b.Context())
				if err != nil {
					b.Fatal(err)
				}
				return s.CPUSeconds
			}
			before := seconds()
			for b.Loop() {
				lists++
				c.command(0, "account", "import", writeAccountList(b, fmt.Sprint("list", lists, "-"), l.password, l.accounts), "--yes")
			}
			b.ReportMetric(1000*(seconds()-before)/float64(b.N*l.accounts), "cpu-ms/account")
		})
	}
}
