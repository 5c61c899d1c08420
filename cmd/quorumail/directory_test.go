package main

import (
	"fmt"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/dev"
	"github.com/quorumail/quorumail/ops/directory/slapdtest"
)

func officeUsers(n int) (entries []string) {
	for i := range n {
		entries = append(entries, slapdtest.User(fmt.Sprint("u", i)))
	}
	return entries
}

func officeUser(i int) dev.Account {
	return devAccount(fmt.Sprintf("u%d@%s", i, slapdtest.Domain), fmt.Sprintf("u%d-secret", i))
}

func TestAccountsFromADirectory(t *testing.T) {
	t.Parallel()
	server := slapdtest.Start(t, officeUsers(4)...)
	c := startCluster(t, 3, 0)
	leader := c.leader()
	follower := c.Nodes[(leader+1)%3]
	line := c.at(t, (leader+1)%3)
	prints := func(want, stdin string, args ...string) {
		t.Helper()
		out := line.good(stdin, args...)
		if t.Log("\n" + out); !strings.Contains(out, want) {
			t.Errorf("%v does not print %q", args, want)
		}
	}
	logsIn := func(user int) {
		for _, n := range c.Nodes {
			await(t, "a login at "+n.Name, func() bool { return loginOver("imap", n, officeUser(user)) == nil })
		}
	}
	offersSCRAM(t, follower, true)
	line.good("", "domain", "add", slapdtest.Domain)
	line.good("", "set", "auth.remember_logins", "0s")
	add := []string{"directory", "add", slapdtest.Domain, "--url", server.URL, "--ca", server.CAFile, "--base-dn", slapdtest.BaseDN, "--bind-dn", slapdtest.ServiceDN,
		"--password-stdin", "--interval", "1s", "--timeout", "30s"}
	line.bad(1, "requires TLS", slapdtest.Password+"\n", append(add, "--tls", "none")...)
	prints("in sync", slapdtest.Password+"\n", add...)
	prints("the password is right", "u0-secret\n", "directory", "test", "u0", "--password-stdin")
	prints(server.URL+": reachable", "", "directory", "show")
	prints("LDAP directory office.test", "", "account", "show", officeUser(0).Address)
	offersSCRAM(t, follower, false)

	logsIn(0)
	ended := openSessions(t, c, officeUser(0).Address, officeUser(0).Password)
	server.Replace("u0", "pwdAccountLockedTime", "000001010000Z")
	ended("disabled in the directory")
	prints("office.test:disabled", "", "account", "list")

	// One node has seen the password. All take it while the server hangs, and when it is dead.
	await(t, "the first login", func() bool { return loginOver("smtp", follower, officeUser(1)) == nil })
	server.Freeze()
	logsIn(1)
	server.Kill()
	logsIn(1)
	for protocol, want := range map[string]string{"imap": "[UNAVAILABLE]", "smtp": "454 "} {
		if err := loginOver(protocol, follower, officeUser(2)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s without a remembered password: %v", protocol, err)
		}
	}
	if err := deliver(follower.SMTP, "sender@example.net", officeUser(2).Address, []byte("From: sender@example.net\r\n\r\nx\r\n")); err != nil {
		t.Fatal(err)
	}
	line.bad(75, "connection refused", "", "directory", "sync")
	prints("cannot be read", "", "directory", "list")
	server.Restart()
	logsIn(2)

	// The next leader goes on, and the mail goes with a renamed account.
	c.kill(leader)
	server.Replace("u2", "mail", "renamed@office.test")
	renamed := devAccount("renamed@office.test", "u2-secret")
	await(t, "the new address", func() bool { return loginOver("imap", follower, renamed) == nil })
	if got := len(fetchAll(t, login(t, follower.IMAP, renamed))); got != 1 {
		t.Errorf("the renamed account has %d messages", got)
	}
	c.restart(leader)
	prints("removed", "", "directory", "remove", slapdtest.Domain, "--yes")
	logsIn(1)
}

func offersSCRAM(t *testing.T, n dev.Node, want bool) {
	t.Helper()
	for address, ask := range map[string]string{n.IMAP: "a CAPABILITY\r\nb LOGOUT\r\n", n.POP3: "CAPA\r\nQUIT\r\n", n.ManageSieve: "LOGOUT\r\n", n.Submission: "EHLO localhost\r\nQUIT\r\n"} {
		conn, err := net.Dial("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		_, _ = conn.Read(make([]byte, 1)) // the greeting comes first; a failure shows below
		fmt.Fprint(conn, ask)
		said, err := io.ReadAll(conn)
		conn.Close()
		if !strings.Contains(string(said), "PLAIN") || strings.Contains(string(said), "SCRAM") != want {
			t.Errorf("want SCRAM %v: %q, %v", want, said, err)
		}
	}
}

// BenchmarkDirectoryLogins compares whole IMAP logins at three nodes: of a local account, and of users of a directory that answers or is dead.
func BenchmarkDirectoryLogins(b *testing.B) {
	server, c := slapdtest.Start(b, officeUsers(1500)...), startCluster(b, 3, 0)
	if err := c.admin(0, "domain.add", admin.DomainRequest{Name: slapdtest.Domain}, &admin.Empty{}); err != nil {
		b.Fatal(err)
	}
	if err := c.admin(0, "directory.add", admin.DirectoryRequest{Name: "office", Settings: server.Settings(), Password: slapdtest.Password}, &admin.SyncReport{}); err != nil {
		b.Fatal(err)
	}
	users := []dev.Account{officeUser(0), officeUser(1), officeUser(2), officeUser(1499)}
	b.Run("local", func(b *testing.B) { repeatLogins(b, c, c.Accounts) })
	b.Run("directory", func(b *testing.B) { repeatLogins(b, c, users) })
	server.Kill()
	b.Run("directory-down", func(b *testing.B) { repeatLogins(b, c, users) })
}

func repeatLogins(b *testing.B, c *devCluster, users []dev.Account) {
	var count atomic.Int64
	next := func() {
		i := int(count.Add(1))
		if err := loginOver("imap", c.Nodes[i%3], users[i/3%len(users)]); err != nil {
			b.Error(err)
		}
	}
	cpuSeconds := func() float64 {
		spent, err := c.spent(b.Context())
		if err != nil {
			b.Fatal(err)
		}
		return spent.CPUSeconds
	}
	for range 3 * len(users) {
		next()
	}
	before := cpuSeconds()
	b.SetParallelism(16)
	b.ResetTimer()
	b.RunParallel(func(pb *testing.PB) {
		for pb.Next() {
			next()
		}
	})
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "logins/s")
	b.ReportMetric(1e6*(cpuSeconds()-before)/float64(b.N), "cpu-µs/login")
}
