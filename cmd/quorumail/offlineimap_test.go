package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/emersion/go-imap/v2"
	"github.com/google/go-cmp/cmp"

	"github.com/quorumail/quorumail/cluster/clustertest"
	"github.com/quorumail/quorumail/ops/dev"
)

// nearMail is a folder of Maildirs that offlineimap keeps like an account.
type nearMail struct {
	t   *testing.T
	dir string
}

// sync begins to bring both sides together, by way of one node.
func (m *nearMail) sync(c *devCluster, n dev.Node, a dev.Account) (end func()) {
	m.t.Helper()
	_, port, _ := strings.Cut(n.IMAPS, ":")
	rc := rcFile(m.t, fmt.Sprintf(`[general]
accounts = q
metadata = %[1]s/metadata
ui = basic
fsync = no
[Account q]
localrepository = near
remoterepository = far
[Repository near]
type = Maildir
localfolders = %[1]s/mail
[Repository far]
type = IMAP
remotehost = localhost
remoteport = %[2]s
ssl = yes
sslcacertfile = %[3]s
remoteuser = %[4]s
remotepass = %[5]s
`, m.dir, port, c.CA, a.Address, a.Password))
	return beginTool(m.t, "offlineimap", "-o", "-c", rc)
}

// letter finds a message of a folder by its subject.
func (m *nearMail) letter(folder, subject string) (path string) {
	m.t.Helper()
	paths, err := filepath.Glob(filepath.Join(m.dir, "mail", folder, "[cn][ue][rw]", "*"))
	if err != nil {
		m.t.Fatal(err)
	}
	for _, p := range paths {
		if raw, err := os.ReadFile(p); err == nil && strings.Contains(string(raw), "Subject: "+subject+"\n") {
			return p
		}
	}
	m.t.Fatalf("no %q in %s, among %d", subject, folder, len(paths))
	return ""
}

// shown is what a client of the Maildirs sees.
func (m *nearMail) shown() shownMailboxes {
	m.t.Helper()
	paths, err := filepath.Glob(filepath.Join(m.dir, "mail", "*", "[cn][ue][rw]", "*"))
	if err != nil {
		m.t.Fatal(err)
	}
	shown := shownMailboxes{}
	for _, p := range paths {
		raw, err := os.ReadFile(p)
		if err != nil {
			m.t.Fatal(err)
		}
		_, letters, _ := strings.Cut(filepath.Base(p), ":2,")
		var flags []string
		for _, letter := range letters {
			flags = append(flags, map[rune]string{'S': `\Seen`, 'F': `\Flagged`, 'R': `\Answered`, 'D': `\Draft`, 'T': `\Deleted`}[letter])
		}
		folder, _ := filepath.Rel(filepath.Join(m.dir, "mail"), filepath.Dir(filepath.Dir(p)))
		shown.add(folder, headerValue([]byte(strings.ReplaceAll(string(raw), "\n", "\r\n")), "Subject"), flags...)
	}
	return shown
}

// offlineimap goes from node to node, while another client changes the account and mail comes in. What either side did is on both in the end.
func offlineIMAPWorksBesideOtherClients(t *testing.T, c *devCluster) {
	clustertest.OnlyLong(t, "runs another program many times")
	needTool(t, "offlineimap")
	a := c.Accounts[0]
	near := &nearMail{t: t, dir: t.TempDir()}
	letters(t, c.Nodes[0], a, 0, 10)
	near.sync(c, c.Nodes[1], a)()

	flagged := near.letter("INBOX", "letter1")
	base, _, _ := strings.Cut(filepath.Base(flagged), ":2,")
	if err := os.Rename(flagged, filepath.Join(near.dir, "mail", "INBOX", "cur", base+":2,FS")); err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(near.letter("INBOX", "letter2")); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(near.dir, "mail", "Drafts", "cur", "1700000000.1.near:2,DS"), []byte("From: <a@example.test>\nSubject: written here\n\nxin chào\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	end := near.sync(c, c.Nodes[2], a)
	alter(t, c.Nodes[0], a, "letter3", imap.FlagAnswered, "")
	alter(t, c.Nodes[1], a, "letter4", "", "Archive")
	letters(t, c.Nodes[0], a, 10, 20)
	end()
	near.sync(c, c.Nodes[0], a)() // what came too late for the one before

	want := shownMailboxes{}
	for i := range 30 {
		switch subject := fmt.Sprint("letter", i); i {
		case 1:
			want.add("INBOX", subject, `\Flagged`, `\Seen`)
		case 2:
		case 3:
			want.add("INBOX", subject, `\Answered`)
		case 4:
			want.add("Archive", subject)
		default:
			want.add("INBOX", subject)
		}
	}
	want.add("Drafts", "written here", `\Draft`, `\Seen`)
	c.show(t, a, "after offlineimap", want)
	if diff := cmp.Diff(want, near.shown()); diff != "" {
		t.Errorf("its Maildirs (-want +got):\n%s", diff)
	}
}
