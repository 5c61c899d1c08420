//go:build broken

package main

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/emersion/go-imap/v2"

	"github.com/quorumail/quorumail/cluster/clustertest"
	"github.com/quorumail/quorumail/jepsen/disk/faultfs"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store/broken"
)

// afterPowerLoss delivers a few messages to a node, small and large, cuts its power and starts it again.
func afterPowerLoss(t *testing.T, switched broken.Switch) *rig {
	t.Helper()
	t.Setenv("QUORUMAIL_BROKEN", string(switched))
	r := newRig(t, clustertest.Seed(t), "wal", 1, 1)
	n := r.nodes[0]
	n.stop()
	n.start()
	n.ready()
	w := newWriter(r.accounts[0], n.rng)
	for i := range brokenMessages {
		size := 100
		if i%2 == 1 {
			size = 60_000
		}
		msg := fmt.Appendf(nil, "Subject: %d\r\n\r\n", i)
		for len(msg) < size {
			msg = fmt.Appendf(msg, "%016x\r\n", n.rng.Uint64())
		}
		if err := deliver(n.smtp(), "sender@example.net", w.account.Address, msg); err != nil {
			t.Fatal(err)
		}
	}
	// This also syncs the receipts, which a node does a moment after each message.
	if res, exit := verifyAll(t, r.bin, n.config()); exit != 0 || res.Sources["mx"] != brokenMessages {
		t.Fatalf("before the power loss, exit status %d: %+v", exit, res)
	}
	n.kill()
	if _, err := n.disk.Crash(faultfs.KeepNone); err != nil {
		t.Fatal(err)
	}
	n.mount()
	n.start()
	n.ready()
	return r
}

// whatStays counts the messages that the node still shows whole.
func whatStays(t *testing.T, r *rig) (small, large int) {
	t.Helper()
	c, err := dialIMAP(r.nodes[0].imap(), r.accounts[0])
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	sel, err := c.Select("INBOX", nil).Wait()
	if err != nil {
		t.Fatal(err)
	}
	for i := range sel.NumMessages {
		section := &imap.FetchItemBodySection{Peek: true}
		got, err := c.Fetch(imap.SeqSetNum(i+1), &imap.FetchOptions{BodySection: []*imap.FetchItemBodySection{section}}).Collect()
		switch {
		case err != nil || len(got) != 1:
		case len(got[0].FindBodySection(section)) > 50_000:
			large++
		default:
			small++
		}
	}
	return small, large
}

const brokenMessages = 6

// unsyncedLog needs both switches: without the second, the node notices the damage and does not start.
const unsyncedLog = broken.FsyncLog + "," + broken.LogDropped

// expectVerifyFinds checks the report of verify, its exit status and the finding in status.
func expectVerifyFinds(t *testing.T, r *rig, unaccounted, unreadable bool) {
	t.Helper()
	config, loss := r.nodes[0].config(), unaccounted || unreadable
	res, exit := verifyAll(t, r.bin, config)
	t.Logf("verify: %+v", res.VerifyReport)
	if (res.Unaccounted > 0) != unaccounted || (res.Bodies[admin.BodyUnreadable] > 0) != unreadable || (exit == exitFailed) != loss {
		t.Errorf("exit status %d: %+v", exit, res)
	}
	run := func(args ...string) string {
		out, _ := exec.Command(r.bin, append(args, "--config", config)...).CombinedOutput() // findings change the exit status
		return string(out)
	}
	t.Log(run("verify"))
	if out := run("status"); strings.Contains(out, "unaccounted for") != loss {
		t.Errorf("status:\n%s", out)
	}
	if out := run("verify", "dismiss", "--yes") + run("status"); strings.Contains(out, "unaccounted for") {
		t.Errorf("status after dismiss:\n%s", out)
	}
}

func TestPowerLossBitesABrokenNode(t *testing.T) {
	for _, tt := range []struct {
		off          broken.Switch
		small, large bool // stay
		// What verify must report.
		unaccounted, unreadable bool
	}{
		{"", true, true, false, false},
		{broken.LogDropped, true, true, false, false}, // so the missing fsync causes the loss in the next case
		{unsyncedLog, false, false, true, false},
		{broken.FsyncBody, true, false, false, true},
	} {
		t.Run(string(tt.off), func(t *testing.T) {
			r := afterPowerLoss(t, tt.off)
			expectVerifyFinds(t, r, tt.unaccounted, tt.unreadable)
			small, large := whatStays(t, r)
			t.Logf("%d small and %d large messages of %d stay", small, large, brokenMessages)
			if (small == brokenMessages/2) != tt.small || (large == brokenMessages/2) != tt.large {
				t.Errorf("want all of them: small %v, large %v", tt.small, tt.large)
			}
		})
	}
}
