package main

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/cluster/clustertest"
	"github.com/quorumail/quorumail/ops/admin"
)

func needTool(t testing.TB, name string) {
	t.Helper()
	if _, err := exec.LookPath(name); err != nil {
		t.Skipf("needs %s: %v", name, err)
	}
}

func realClientsSendAndRead(t *testing.T, c *devCluster) {
	clustertest.OnlyLong(t, "runs several other programs")
	an, binh := c.Accounts[0], c.Accounts[1]
	t.Run("curl sends at one node and reads at another", func(t *testing.T) {
		needTool(t, "curl")
		msg := "From: <" + an.Address + ">\r\nTo: <" + binh.Address + ">\r\nSubject: =?utf-8?q?xin_ch=C3=A0o?=\r\n\r\nby curl\r\n"
		runTool(t, strings.NewReader(msg), "curl", "-sS", "smtp://"+c.Nodes[0].Submission, "--user", an.Address+":"+an.Password, "--mail-from", an.Address, "--mail-rcpt", binh.Address, "-T", "-")
		for _, n := range c.Nodes {
			if got := runTool(t, nil, "curl", "-sS", "imap://"+n.IMAP+"/INBOX;UID=*", "--user", binh.Address+":"+binh.Password); !strings.Contains(got, "by curl") {
				t.Errorf("%s shows %q", n.Name, got)
			}
		}
	})
	t.Run("swaks with STARTTLS and a wrong password", func(t *testing.T) {
		needTool(t, "swaks")
		args := []string{"--server", c.Nodes[1].Submission, "--tls", "--from", an.Address, "--to", binh.Address, "--auth-user", an.Address}
		runTool(t, nil, "swaks", append(args, "--auth-password", an.Password)...)
		if out, err := exec.Command("swaks", append(args, "--auth-password", "wrong")...).CombinedOutput(); err == nil {
			t.Errorf("a wrong password was taken:\n%s", out)
		}
	})
	t.Run("python imaplib", func(t *testing.T) {
		needTool(t, "python3")
		script := fmt.Sprintf(`
import imaplib, smtplib, ssl, email.message
ctx = ssl.create_default_context(cafile=%q)
m = email.message.EmailMessage()
m["From"], m["To"], m["Subject"] = %q, %q, "by python"
m.set_content("xin chào")
h, p = %q.split(":")
s = smtplib.SMTP_SSL("localhost", int(p), context=ctx); s.login(%q, %q); s.send_message(m); s.quit()
h, p = %q.split(":")
c = imaplib.IMAP4_SSL("localhost", int(p), ssl_context=ctx); c.login(%q, %q)
assert c.select("INBOX")[0] == "OK"
typ, found = c.search(None, "SUBJECT", '"by python"')
assert typ == "OK" and len(found[0].split()) == 1, found
n = found[0].split()[0]
assert b"by python" in c.fetch(n, "(RFC822)")[1][0][1]
assert c.store(n, "+FLAGS", "(\\Flagged)")[0] == "OK"
assert c.copy(n, "Archive")[0] == "OK"
assert c.store(n, "+FLAGS", "(\\Deleted)")[0] == "OK"
assert c.expunge()[0] == "OK"
assert c.search(None, "SUBJECT", '"by python"')[1][0] == b""
c.select("Archive")
assert len(c.search(None, "FLAGGED")[1][0].split()) == 1
c.logout()
`, c.CA, an.Address, binh.Address, c.Nodes[0].Submissions, an.Address, an.Password, c.Nodes[2].IMAPS, binh.Address, binh.Password)
		runTool(t, strings.NewReader(script), "python3", "-")
	})
	t.Run("mbsync mirrors and pushes", func(t *testing.T) { testMbsync(t, c) })
}

func testMbsync(t *testing.T, c *devCluster) {
	needTool(t, "mbsync")
	letters(t, c.Nodes[0], c.Accounts[0], 0, 1)
	dir := t.TempDir()
	rc := mbsyncAccount(c.CA, c.Nodes[1].IMAP, c.Accounts[0]) + fmt.Sprintf(`MaildirStore near
Path %s/mail/
Inbox %s/mail/INBOX
SubFolders Verbatim

Channel q
Far :far:
Near :near:
Patterns *
Create Both
Expunge Both
SyncState *
`, dir, dir)
	path := filepath.Join(dir, "mbsyncrc")
	if err := os.WriteFile(path, []byte(rc), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Mkdir(filepath.Join(dir, "mail"), 0o700); err != nil {
		t.Fatal(err)
	}
	runTool(t, nil, "mbsync", "-c", path, "-a")
	near, _ := filepath.Glob(filepath.Join(dir, "mail", "INBOX", "*", "*"))
	if len(near) == 0 {
		t.Fatal("mbsync brought no message")
	}
	if err := os.WriteFile(filepath.Join(dir, "mail", "INBOX", "cur", "1.local.host:2,S"), []byte("From: <a@b.c>\nSubject: pushed\n\nby mbsync\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	runTool(t, nil, "mbsync", "-c", path, "-a")
	reader := login(t, c.Nodes[2].IMAP, c.Accounts[0])
	all := fetchAll(t, reader)
	if len(all) != len(near)+1 || !strings.Contains(string(all[len(all)-1]), "by mbsync") {
		t.Errorf("node %s shows %d messages after the push, want %d with the pushed one last", c.Nodes[2].Name, len(all), len(near)+1)
	}
}

func TestSecondStartFindsTheMail(t *testing.T) {
	c := startCluster(t, 3, 0)
	before := len(fetchAll(t, login(t, c.Nodes[0].IMAP, c.Accounts[1])))
	if before == 0 {
		t.Fatal("the first start delivered nothing")
	}
	accounts := c.Accounts
	c.stop()
	c.run(c.Bin, 3, 0)
	if got, want := fmt.Sprint(c.Accounts), fmt.Sprint(accounts); got != want {
		t.Errorf("accounts after the second start are %s, want %s", got, want)
	}
	for _, n := range c.Nodes {
		if got := len(fetchAll(t, login(t, n.IMAP, c.Accounts[1]))); got != before {
			t.Errorf("%s shows %d messages after the second start, want %d", n.Name, got, before)
		}
	}
}

func TestNodesAgreeOnTheState(t *testing.T) {
	clustertest.OnlyLong(t, "puts a cluster under load")
	c := startCluster(t, 3, 0)
	type hash struct {
		Index uint64
		Hash  string
	}
	byIndex := map[uint64]string{}
	agreed := 0
	for range 10 {
		for i, n := range c.Nodes {
			var h hash
			if err := json.Unmarshal([]byte(c.command(i, "admin", "state-hash", "--json")), &h); err != nil {
				t.Fatal(err)
			}
			if other, ok := byIndex[h.Index]; ok {
				agreed++
				if other != h.Hash {
					t.Fatalf("at index %d %s has %s, another node %s", h.Index, n.Name, h.Hash, other)
				}
			}
			byIndex[h.Index] = h.Hash
			c.command(i, "check")
		}
	}
	if agreed == 0 {
		t.Error("no two nodes were asked at the same index")
	}
	cmd := c.at(t, 1)
	all := as[admin.StateHashes](t, cmd.good("", "admin", "state-hash", "--all", "--json"))
	if all.Verdict != admin.HashesAgree || len(all.Nodes) != 3 || all.Nodes[0].StateHash != all.Nodes[2].StateHash || all.Nodes[0].Hash == "" {
		t.Errorf("all nodes at once: %+v", all)
	}
	if text := cmd.good("", "admin", "state-hash", "--all"); !strings.Contains(text, "the same state at index") || !strings.Contains(text, "n3") {
		t.Errorf("the table is\n%s", text)
	}
	c.kill(2)
	cmd.bad(exitTryAgain, "did not answer for the same index within 2s", "", "admin", "state-hash", "--all", "--wait", "2s")
}

func accountsAreAdministeredAtAnyNode(t *testing.T, c *devCluster) {
	chi, alias := devAccount("chi@"+c.domain, "secret-two"), "chi.le@"+c.domain
	// This command runs as a process, so that one test covers reading a password from a pipe.
	runTool(t, strings.NewReader("secret-one\n"), c.Bin, "account", "add", chi.Address, "--name", "Lê Thị Chi", "--config", c.configOf(0))
	c.command(1, "alias", "add", alias, chi.Address)
	for _, to := range []string{alias, "chi+tag@" + c.domain} {
		if err := deliver(c.Nodes[2].SMTP, "x@example.net", to, simpleMessage("to "+to)); err != nil {
			t.Fatal(err)
		}
	}
	c.at(t, 2).good(chi.Password+"\n", "account", "passwd", chi.Address)
	if got := len(fetchAll(t, login(t, c.Nodes[1].IMAP, chi))); got != 2 {
		t.Errorf("the new account has %d messages, want 2", got)
	}
	mustHave(t, c.command(1, "account", "list"), "Lê Thị Chi")
	for _, to := range []string{"nobody@" + c.domain, "someone@elsewhere.test"} {
		if err := deliver(c.Nodes[0].SMTP, "x@example.net", to, simpleMessage("x")); err == nil {
			t.Errorf("mail from an external sender to %s was accepted", to)
		}
	}
	c.command(0, "account", "set", chi.Address, "--suspended")
	c.command(0, "account", "remove", chi.Address, "--yes")
}
