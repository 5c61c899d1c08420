package main

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
)

// verifyResult is what "verify --json" prints.
type verifyResult struct {
	List []admin.VerifiedRecipient
	admin.VerifyReport
}

func verifyAll(t *testing.T, bin, config string) (res verifyResult, exit int) {
	t.Helper()
	r := runCLI(t.Context(), bin, config, "", "verify", "--since", "7d", "--all", "--json")
	if err := json.Unmarshal([]byte(r.stdout), &res); err != nil {
		t.Fatalf("%v\n%s", err, r.output)
	}
	return res, r.exit
}

func TestVerifyAccountsForMailAndNamesANodeThatIsDown(t *testing.T) {
	c := startCluster(t, 3, 1)
	an := c.Accounts[0]
	samples, _ := verifyAll(t, c.Bin, c.configOf(0))
	for _, n := range c.Nodes {
		if err := deliver(n.SMTP, "sender@example.net", an.Address, []byte("Subject: "+n.Name+"\r\n\r\nx\r\n")); err != nil {
			t.Fatal(err)
		}
	}
	imap := (&guardSite{t: t, node: c.Nodes[0]}).imapSession(an)
	for _, command := range []string{"CREATE Work", "SELECT INBOX", "MOVE 1 Work", `STORE 1 +FLAGS (\Deleted)`, "EXPUNGE"} {
		if _, err := imap.do(command); err != nil {
			t.Fatal(command, err)
		}
	}
	if err := imap.appendMessage("Work", "", []byte("Subject: appended\r\n\r\nx\r\n")); err != nil {
		t.Fatal(err)
	}
	res, exit := verifyAll(t, c.Bin, c.configOf(1))
	if exit != 0 || res.Result != admin.VerifyOK || res.Sources["mx"] != samples.Sources["mx"]+3 || res.Sources["append"] != 1 || res.DeletedBy["user"] != 1 ||
		res.Receipts != res.Messages || res.Bodies[admin.BodyOK] < 3 || len(res.List) != res.Recipients {
		t.Errorf("exit status %d: %+v", exit, res)
	}
	if out := c.command(2, "verify", "--all"); !strings.Contains(out, "by "+an.Address+": expunged") || !strings.Contains(out, "Every message is accounted for") {
		t.Error(out)
	}

	leader := c.leader()
	down := (leader + 1) % len(c.Nodes)
	c.kill(down)
	res, exit = verifyAll(t, c.Bin, c.configOf(leader))
	if exit != exitTryAgain || res.Lost != 0 || len(res.NotCovered) != 1 || !strings.Contains(res.NotCovered[0].Text, c.Nodes[down].Name) {
		t.Errorf("exit status %d: %+v", exit, res)
	}
}
