package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// sendmailRig has two store nodes and a witness. Mail for root goes to the second account.
type sendmailRig struct {
	*devCluster
	link string
}

func (r sendmailRig) send(t *testing.T, configFile, message string, args ...string) {
	t.Helper()
	cmd := exec.Command(r.link, args...)
	cmd.Env, cmd.Stdin = []string{"QUORUMAIL_CONFIG=" + configFile}, strings.NewReader(message)
	if out, err := cmd.CombinedOutput(); err != nil || len(out) > 0 {
		t.Fatalf("sendmail %v: %v: %s", args, err, out)
	}
}

// settle waits until a machine has no mail left.
func (r sendmailRig) settle(t *testing.T, configFile string) {
	t.Helper()
	await(t, "an empty queue", func() bool {
		out, _ := exec.Command(r.Bin, "-c", configFile, "mailq").Output()
		return string(out) == "Mail queue is empty\n"
	})
}

// expect checks how many messages of an account contain each text.
func (r sendmailRig) expect(t *testing.T, account, want int, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if got := r.inFolder(t, 0, account, "INBOX", text); got != want {
			t.Errorf("%d messages of account %d contain %q, want %d", got, account, text, want)
		}
	}
}

func TestSendmail(t *testing.T) {
	c := startWitnessCluster(t, fmt.Sprintf("[dns]\nservers = \"%s:5353\"\n", loopback(t)))
	r := sendmailRig{c, filepath.Join(t.TempDir(), "sendmail")}
	if err := os.Symlink(c.Bin, r.link); err != nil {
		t.Fatal(err)
	}
	node, witness, an := c.configOf(0), c.configOf(2), c.Accounts[0].Address
	name, domain, _ := strings.Cut(an, "@")
	c.command(0, "set", "site.postmaster", c.Accounts[1].Address)
	c.command(0, "set", "smtp.max_message_bytes", "64KiB")

	t.Run("user names and bounces", func(t *testing.T) {
		r.send(t, node, "From: root (Cron Daemon)\nTo: root\nBcc: "+name+"\n\ncron output", "-ti")
		r.send(t, node, "partly sent, chào\n", "-f", "www-data", "-F", "Web", an, "missing@"+domain)
		r.settle(t, node)
		r.expect(t, 0, 1, `From: "Cron Daemon" <root@`+domain+">", "partly sent", `From: "Web" <www-data@`)
		r.expect(t, 0, 2, "with local", fmt.Sprintf("Received: from uid%d.", os.Geteuid()))
		r.expect(t, 0, r.inFolder(t, 0, 0, "INBOX", ""), "\r\nDate: ", "\r\nMessage-ID: ")
		r.expect(t, 0, 1, "charset=utf-8\r\nContent-Transfer-Encoding: 8bit\r\n\r\npartly sent")
		r.expect(t, 0, 0, "Bcc")
		r.expect(t, 1, 1, "cron output", "Status: 5.1.1", "partly sent")
	})

	t.Run("a policy rule bounces", func(t *testing.T) {
		c.command(0, "policy", "add", "--action", "block", "--subject", "forbidden", "--direction", "out")
		r.send(t, node, "Subject: forbidden\n\nblocked text\n", "-f", an, "root")
		r.settle(t, node)
		r.expect(t, 0, 1, "Status: 5.7.1")
		r.expect(t, 0, 0, "blocked text")
		r.expect(t, 1, 0, "forbidden")
	})

	t.Run("exactly once from a stopped witness", func(t *testing.T) {
		c.takeDown(2, syscall.SIGKILL)
		for range 2 {
			r.send(t, witness, "Message-ID: <twin@example.test>\n\ntwin\n", an)
		}
		r.send(t, witness, strings.Repeat("oversized\n", 10_000), "-f", an, "root")
		dir, saved := filepath.Join(c.dataDir(2), "sendmail", "maildrop"), t.TempDir()
		if err := os.CopyFS(saved, os.DirFS(dir)); err != nil {
			t.Fatal(err)
		}
		c.restart(2)
		r.settle(t, witness)
		// The files return, as after a crash between the commit and their deletion.
		c.takeDown(2, syscall.SIGKILL)
		if err := os.CopyFS(dir, os.DirFS(saved)); err != nil {
			t.Fatal(err)
		}
		c.restart(2)
		r.settle(t, witness)
		r.expect(t, 0, 2, "twin")
		r.expect(t, 0, 1, "Status: 5.3.4")
		r.expect(t, 1, 0, "oversized")
	})

	t.Run("a front end cannot relay or choose its sender", func(t *testing.T) {
		members := c.Nodes
		c.Nodes = members[:2] // startFront waits until it reaches each of them
		f := c.startFront("f1")
		c.Nodes = members
		r.send(t, f.config, "Subject: report\n\nfront report\n", an)
		r.send(t, f.config, "From: boss@"+domain+"\n\nfront cron\n", "root")
		r.send(t, f.config, "relay\n", "someone@remote.test")
		r.settle(t, f.config)
		r.expect(t, 1, 1, "front cron", "Relay access denied")
		r.expect(t, 1, 0, "boss@")
		r.expect(t, 0, 1, "front report")
	})

	t.Run("status reports a damaged file", func(t *testing.T) {
		if err := os.WriteFile(filepath.Join(c.dataDir(0), "sendmail", "maildrop", "0000000000000000"), nil, 0o600); err != nil {
			t.Fatal(err)
		}
		await(t, "the warning", func() bool {
			return strings.Contains(c.cli(0, "status", "--json").stdout, `"sendmail.stuck"`)
		})
	})

	t.Run("a rate limit defers single recipients", func(t *testing.T) {
		c.command(0, "set", "smtp.rate_per_account", "1")
		r.send(t, node, "limited\n", an, "root")
		await(t, "the deferral", func() bool { return strings.Contains(c.logOf(0), "rate limit exceeded") })
		r.expect(t, 1, 0, "limited")
		c.command(0, "set", "smtp.rate_per_account", "0")
		r.settle(t, node)
		r.expect(t, 0, 1, "limited")
		r.expect(t, 1, 1, "limited")
	})

	t.Run("a message that no store node takes blocks no other", func(t *testing.T) {
		c.command(0, "drain")
		// JSON escaping makes the request longer than a store node reads.
		const id = "0000000000000001"
		envelope := fmt.Sprintf(`{"id":%q,"to":["root"],"full_name":%q}`+"\n", id, strings.Repeat("<", 350_500))
		dir := filepath.Join(c.dataDir(0), "sendmail", "maildrop")
		temp := filepath.Join(dir, "long.tmp")
		if err := errors.Join(os.MkdirAll(dir, 0o700), os.WriteFile(temp, []byte(envelope), 0o600), os.Rename(temp, filepath.Join(dir, id))); err != nil {
			t.Fatal(err)
		}
		r.send(t, node, "next in line\n", an)
		await(t, "the next message", func() bool { return c.inFolder(t, 1, 0, "INBOX", "next in line") == 1 })
	})
}
