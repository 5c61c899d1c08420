package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/dev"
)

// Two people work in a mailbox of the office, each at his own node and with a program of his own, and a node dies between. What one has done is what the
// other finds.
func TestSharedMailboxAcrossNodes(t *testing.T) {
	needTool(t, "python3")
	needTool(t, "mbsync")
	c := startCluster(t, 3, 0)
	an, binh := c.Accounts[0], c.Accounts[1]
	_, domain, _ := strings.Cut(an.Address, "@")
	sales := "sales@" + domain
	share := func(node int, args ...string) string {
		t.Helper()
		return c.command(node, append([]string{"share"}, args...)...)
	}
	share(0, "name", sales, "Kinh doanh")
	share(1, "add", sales, an.Address, "all")
	share(2, "add", sales, binh.Address, "write")
	var list []admin.Share
	if err := json.Unmarshal([]byte(share(2, "list", sales, "--json")), &list); err != nil || len(list) < 2 || list[0].SharedName != "Kinh doanh" {
		t.Fatalf("listed %v (%v)", list, err)
	}
	for i := range 3 {
		if err := deliver(c.Nodes[i].SMTP, "customer@elsewhere.test", sales, []byte(fmt.Sprintf("Subject: order %d\r\n\r\nplease\r\n", i))); err != nil {
			t.Fatal(err)
		}
	}
	dir := t.TempDir()
	mirror := func(node int) int {
		t.Helper()
		mbsyncShared(t, c.CA, c.Nodes[node], binh, dir)
		files, err := filepath.Glob(filepath.Join(dir, "Shared", "Kinh doanh", "*", "*"))
		if err != nil {
			t.Fatal(err)
		}
		return len(files)
	}
	if n := mirror(1); n != 3 {
		t.Fatalf("binh's mbsync finds %d messages of 3", n)
	}
	atWork(t, c.Nodes[2], an, `
assert c.select(box)[0] == "OK"
assert c.search(None, "UNSEEN")[1][0] == b"1 2 3", "what binh read is new to an"
assert c.store("1", "+FLAGS", "(\\Answered)")[0] == "OK"
assert c._simple_command("MOVE", "2", "Archive")[0] == "OK"
`)
	c.kill(2)
	c.leader()
	if n := mirror(1); n != 2 {
		t.Errorf("binh's mbsync has %d messages after an moved one of 3 away, and his node died", n)
	}
	atWork(t, c.Nodes[0], an, `
assert c.append(box, "(\\Seen)", None, b"Subject: note\r\n\r\nby an\r\n")[0] == "OK"
assert c.select(box)[0] == "OK"
assert c.search(None, "ANSWERED")[1][0] == b"1"
assert c.search(None, "SEEN")[1][0] == b"3"
assert c.select("Archive")[0] == "OK"
assert c.search(None, "SUBJECT", "order")[1][0] != b""
`)
	c.restart(2)
	share(0, "remove", sales, an.Address)
	atWork(t, c.Nodes[2], an, `
assert c.select(box)[0] == "NO", "the right was taken away at another node"
`)
	if n := mirror(2); n != 3 {
		t.Errorf("binh's mbsync has %d messages at the node that came back, want 3", n)
	}
	c.check()
}

// atWork runs a few lines of Python with a connection of an account to a node.
func atWork(t *testing.T, n dev.Node, user dev.Account, lines string) {
	t.Helper()
	runTool(t, strings.NewReader(fmt.Sprintf("import imaplib\nh, p = %q.split(':')\nc = imaplib.IMAP4(h, int(p)); c.login(%q, %q)\nbox = '\"Shared/Kinh doanh\"'\n%s\nc.logout()\n",
		n.IMAP, user.Address, user.Password, lines)), "python3", "-")
}

// mbsyncShared brings the mailboxes of the office and a Maildir together.
func mbsyncShared(t *testing.T, ca string, n dev.Node, user dev.Account, dir string) {
	t.Helper()
	rc := mbsyncAccount(ca, n.IMAP, user) + fmt.Sprintf("MaildirStore near\nPath %s/\nInbox %s/INBOX\nSubFolders Verbatim\n\n"+
		"Channel q\nFar :far:\nNear :near:\nPattern \"Shared/Kinh doanh\"\nCreate Near\nExpunge Both\nSyncState %s/state/\n", dir, dir, dir)
	path := filepath.Join(dir, "mbsyncrc")
	if err := os.WriteFile(path, []byte(rc), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.MkdirAll(filepath.Join(dir, "state"), 0o700); err != nil {
		t.Fatal(err)
	}
	runTool(t, nil, "mbsync", "-c", path, "-a")
}
