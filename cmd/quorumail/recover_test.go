package main

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
)

// fill stores messages of 100 bytes to 50 KiB that do not compress: in the command, and beside the log.
func (c *devCluster) fill(t *testing.T, node, messages int) {
	t.Helper()
	s := login(t, c.Nodes[node].IMAP, c.Accounts[0])
	defer s.Close()
	for i := range messages {
		noise := make([]byte, 100<<(i%4*3))
		_, _ = rand.Read(noise)
		if _, err := appendMessage(s, "INBOX", fmt.Appendf(nil, "Subject: %d\r\n\r\n%s\r\n", i, base64.StdEncoding.EncodeToString(noise))); err != nil {
			t.Fatal(err)
		}
	}
}

// loneNode is a node of the cluster that the test starts by itself from here on.
func (c *devCluster) loneNode(i int) *lone {
	n := &lone{t: c.t, bin: c.Bin, config: c.configOf(i), dir: filepath.Join(c.dir, c.Nodes[i].Name, "data")}
	c.t.Cleanup(func() {
		n.kill()
		if c.t.Failed() {
			c.t.Logf("what %s said:\n%s", c.Nodes[i].Name, n.out.String())
		}
	})
	return n
}

// recover makes the node a cluster of its own. The command is killed again and again on its way, later each time.
func (l *lone) recover() {
	l.t.Helper()
	for patience := 20 * time.Millisecond; ; patience += patience / 4 {
		ctx, cancel := context.WithTimeout(l.t.Context(), patience)
		out, err := exec.CommandContext(ctx, l.bin, "recover", "--yes", "--config", l.config).CombinedOutput()
		killed := ctx.Err() != nil
		cancel()
		switch {
		case err == nil && !strings.Contains(string(out), "What to do next"):
			l.t.Fatalf("recover does not say what is left to do:\n%s", out)
		case err == nil, strings.Contains(string(out), "the only node of its cluster"): // it was killed when all was done
			return
		case !killed:
			l.t.Fatalf("recover: %v\n%s", err, out)
		}
		if _, err := os.Stat(filepath.Join(l.dir, "recovering.json")); err == nil {
			l.ends("was interrupted")
		}
	}
}

// equalMessages compares an INBOX, message by message.
func equalMessages(t *testing.T, got, want [][]byte) {
	t.Helper()
	if len(got) != len(want) {
		t.Fatalf("%d messages of %d", len(got), len(want))
	}
	for i := range want {
		if !bytes.Equal(got[i], want[i]) {
			t.Errorf("message %d is another one", i+1)
		}
	}
}

// Two of three disks are lost for good. The third node becomes a cluster of its own, with all mail; new nodes join it, and one that was left behind is
// told that it cannot come back.
func TestOneNodeOfThreeIsRecovered(t *testing.T) {
	c := startCluster(t, 3, 0)
	c.command(2, "set", "archive.send_head_to", "notary@example.test")
	c.fill(t, 2, 12)
	want := fetchAll(t, login(t, c.Nodes[2].IMAP, c.Accounts[0]))
	if said := c.fails(2, "recover", "--yes"); !strings.Contains(said, "is running: stop it first") {
		t.Errorf("while the node runs: %s", said)
	}
	c.until("the third node has applied everything", func() bool {
		a, _ := c.statusOf(0)
		b, ok := c.statusOf(2)
		return ok && b.Applied >= a.Commit && b.Missing == 0
	})
	c.kill(2)
	c.until("the killed node is gone", func() bool { return !strings.Contains(c.fails(2, "recover"), "stop it first") })
	if said := c.fails(2, "recover", "--yes"); !strings.Contains(said, "is running at") {
		t.Errorf("while the others live: %s", said)
	}
	c.kill(0)
	c.kill(1)
	left := c.loneNode(0) // it was only taken for lost
	if err := os.RemoveAll(filepath.Join(c.dir, c.Nodes[1].Name, "data")); err != nil {
		t.Fatal(err)
	}

	if said := c.fails(2, "recover"); !strings.Contains(said, "--yes") || !strings.Contains(said, "It has the content of all") {
		t.Errorf("without a word of consent: %s", said)
	}
	copied := filepath.Join(t.TempDir(), "copy")
	c.command(2, "backup", "--offline", copied)
	c.command(2, "backup", "verify", copied)
	restored := c.newLone("n4")
	if out, err := exec.CommandContext(t.Context(), c.Bin, "restore", copied, "--config", restored.config).CombinedOutput(); err != nil {
		t.Errorf("restore what was copied from the stopped node: %v\n%s", err, out)
	}

	survivor := c.loneNode(2)
	survivor.recover()
	survivor.start()
	c.until("it serves alone", func() bool { st, ok := c.statusOf(2); return ok && st.Ready && len(st.Members) == 1 && st.Missing == 0 })
	c.until("clients are served", func() bool {
		s, err := tryLogin(c.Nodes[2].IMAP, c.Accounts[0])
		if err == nil {
			_ = s.Close()
		}
		return err == nil
	})
	equalMessages(t, fetchAll(t, login(t, c.Nodes[2].IMAP, c.Accounts[0])), want)
	c.fill(t, 2, 4)
	if out := c.command(2, "check"); !strings.Contains(out, "no inconsistencies found") {
		t.Error(out)
	}

	joined := c.loneNode(1)
	joined.start("--join", c.command(2, "invite"))
	c.until("a new node votes", func() bool { voter, up, ready, _ := c.member(2, c.Nodes[1].Name); return voter && up && ready })
	c.until("it serves", func() bool {
		s, err := tryLogin(c.Nodes[1].IMAP, c.Accounts[0])
		if err == nil {
			_ = s.Close()
		}
		return err == nil
	})
	if got := fetchAll(t, login(t, c.Nodes[1].IMAP, c.Accounts[0])); len(got) != len(want)+4 {
		t.Errorf("the new node shows %d messages of %d", len(got), len(want)+4)
	}

	left.start()
	c.until("the old node says why it is alone", func() bool {
		st, ok := c.statusOf(0)
		return ok && !st.Ready && st.State == admin.StateSuperseded
	})
	mentions(t, c.command(2, "job", "list"), "job resume archive-head")
	if st, _ := c.statusOf(2); len(st.Members) != 2 {
		t.Errorf("the members are %+v", st.Members)
	}
}
