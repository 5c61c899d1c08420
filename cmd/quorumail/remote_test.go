package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/cluster/clustertest"
	"github.com/quorumail/quorumail/ops/admin"
)

func TestTokensAndAuditAcrossNodes(t *testing.T) {
	clustertest.OnlyLong(t, "starts three nodes")
	d := startCluster(t, 3, 0)
	c, file := commandLine{t, d.Config}, filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(file, []byte("\ufeff"+c.good("", "token", "add", "hr")+"\r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	at := func(node int, args ...string) []string {
		return append(args, "--admin-url", d.Nodes[node].HTTPS, "--admin-token-file", file, "--admin-ca", d.CA)
	}
	c.good("", at(1, "domain", "add", "new.test")...)
	c.bad(exitFailed, "only available locally", "", at(1, "invite")...)
	c.bad(exitFailed, "not trusted", "", at(1, "whoami")[:5]...)
	c.bad(exitUsage, "TLS", "", append(at(1, "whoami"), "--admin-url", "http://"+d.Nodes[1].Admin)...)
	c.good("", "token", "revoke", "hr")
	for node := range d.Nodes {
		c.bad(exitFailed, "revoked", "", at(node, "whoami")...)
	}

	d.kill(1)
	d.kill(2)
	if err := d.admin(0, "log-level", admin.LogLevel{Level: "warn"}, nil); err != nil {
		t.Fatalf("a repair without a majority: %v", err)
	}
	d.restart(2)
	await(t, "the entries of the dead node and of the repair", func() bool {
		out, _, _ := c.run("", "audit", "--since", "1d", "--outcome", "done")
		return strings.Contains(out, "new.test") && strings.Contains(out, "log-level")
	})
	d.restart(1)
}
