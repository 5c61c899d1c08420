//go:build broken

package main

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/store/broken"
)

// TestMissingGuardsAreNoticed runs the test of each guard against a server that lacks the guard.
func TestMissingGuardsAreNoticed(t *testing.T) {
	tests := map[broken.Switch]struct{ name, says string }{
		broken.Admission:        {"../../store/replica TestBulkCommandStaysOutOfTheLogWhileTheBudgetIsInUse", "it entered the log"},
		broken.BehindIsLost:     {"../../store/replica TestCommittedCommandOutlastsAStalledApplyAndALostQuorum", "taken for a lost quorum"},
		broken.SlowNodeIgnored:  {"../../store/replica TestOnlyAServingNodeReportsThatItIsBehind", "serving: want a report"},
		broken.UnknownIsNo:      {"../../protocol/imap/imapd TestUnknownOutcomeClosesTheConnection", "got  n NO"},
		broken.DiskGuard:        {"TestLowDiskRefusesGrowthAndAllowsTheRest", "a new event: status 201"},
		broken.StartReserve:     {"TestNodeStartsOnACompletelyFullDisk", "restart n1"},
		broken.OverwriteApplied: {"TestDivergedNodeStopsAndItsMailIsMerged", "the diverged node applies"},
		broken.RevertedVotes:    {"TestRevertedNodeDoesNotVote", "elected without the acknowledged mail"},
		broken.ReplicaHash:      {"TestOutvotedNodeIsRebuilt", "the node is rebuilt"},
	}
	bin := needBinary(t)
	for _, off := range broken.Guards() {
		if off == broken.ApplyPanics {
			continue // it adds a fault, for TestFailingCommandIsSkipped
		}
		t.Run(string(off), func(t *testing.T) {
			t.Parallel()
			test := tests[off]
			child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+test.name+"$", "-test.timeout=2m")
			if pkg, name, elsewhere := strings.Cut(test.name, " "); elsewhere {
				child = exec.CommandContext(t.Context(), "go", "test", "-tags=broken", "-count=1", "-timeout=5m", "-run=^"+name+"$", pkg)
			}
			child.Env = append(os.Environ(), "QUORUMAIL_BROKEN="+string(off), "QUORUMAIL_BINARY="+bin)
			if out, err := child.CombinedOutput(); err == nil || test.says == "" || !strings.Contains(string(out), test.says) {
				t.Errorf("%s does not notice it: %v\n%.3000s", test.name, err, out)
			}
		})
	}
}

func TestFailingCommandIsSkipped(t *testing.T) {
	c := startClusterWith(t, 3, 0, "", "QUORUMAIL_BROKEN="+string(broken.ApplyPanics))
	a := c.Accounts[0]
	c.deliverSubjects(t, 0, "before")
	if login(t, c.Nodes[c.leader()].IMAP, a).Create(broken.FatalFolder, nil).Wait() == nil {
		t.Fatal("the folder was created")
	}
	advice := regexp.MustCompile(`\(create_mailbox for ` + a.Address + `\) failed.* quorumail skip-command ([0-9a-f]+-\d+)`)
	var id string
	// The last node may lack a quorum before it learns of the commit. It stops when another is back.
	for range 2 {
		for i := range c.Nodes {
			if c.runningPID(i) == 0 && id != "" {
				c.serveWithoutWaiting(i)
			}
		}
		c.until("the quorum has stopped", func() bool {
			stopped := 0
			for i := range c.Nodes {
				if m := advice.FindStringSubmatch(c.logOf(i)); m != nil && c.runningPID(i) == 0 {
					id, stopped = m[1], stopped+1
				}
			}
			return stopped >= 2
		})
	}

	for i := range c.Nodes {
		c.followManual(t, i, "Skip a command that fails", "5f0c7e1ab2d94c3e8a61b07d42f9c355-1207", id)
		if c.runningPID(i) != 0 {
			c.kill(i)
		}
	}
	for i := range c.Nodes {
		c.serveWithoutWaiting(i)
	}
	c.deliverSubjects(t, 1, "later")
	c.awaitSubjects(t, "before later", 0, 1, 2)
	for i := range c.Nodes {
		if saved, err := os.ReadFile(c.dataDir(i) + "/skipped/" + id); err != nil || !strings.Contains(string(saved), broken.FatalFolder) {
			t.Errorf("%s has saved %q: %v", c.Nodes[i].Name, saved, err)
		}
	}
	c.until("the replicas have agreed", func() bool {
		return regexp.MustCompile(`replicas last agreed: .* ago`).MatchString(c.cli(0, "status").output)
	})
}
