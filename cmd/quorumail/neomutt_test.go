package main

import (
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/emersion/go-imap/v2"

	"github.com/quorumail/quorumail/cluster/clustertest"
	"github.com/quorumail/quorumail/ops/dev"
)

// atTerminal runs a program at a terminal of its own, where nobody types.
const atTerminal = `import os, pty, sys; sys.exit(os.waitstatus_to_exitcode(pty.spawn(sys.argv[1:])))`

// beginNeomutt starts neomutt with an INBOX. It does what the keys say, the last of which must quit, and asks nothing else.
func beginNeomutt(t *testing.T, c *devCluster, n dev.Node, a dev.Account, keys string) (end func()) {
	t.Helper()
	_, imaps, _ := strings.Cut(n.IMAPS, ":")
	_, submissions, _ := strings.Cut(n.Submissions, ":")
	rc := rcFile(t, fmt.Sprintf(`set folder = "imaps://localhost:%[1]s/" spoolfile = "+INBOX" record = "+Sent" postponed = "+Drafts"
set imap_user = %[3]q imap_pass = %[4]q
set smtp_url = "smtps://%[5]s@localhost:%[2]s/" smtp_pass = %[4]q
set from = %[3]q real_name = "An" use_envelope_from = yes hostname = "an.example.test"
set ssl_ca_certificates_file = %[6]q certificate_file = "/dev/null"
set confirmappend = no confirmcreate = no delete = yes quit = yes mark_old = no sleep_time = 0 beep = no
set editor = "echo xin chào >" abort_unmodified = no
push '%[7]s'
`, imaps, submissions, a.Address, a.Password, url.QueryEscape(a.Address), c.CA, keys))
	return beginTool(t, "env", "HOME="+t.TempDir(), "TERM=xterm", "python3", "-c", atTerminal, "neomutt", "-n", "-F", rc)
}

// neomutt reads, flags, moves and deletes at one node, and sends at another, while another client changes the account and mail comes in.
func neomuttWorksBesideOtherClients(t *testing.T, c *devCluster) {
	clustertest.OnlyLong(t, "runs another program many times")
	needTool(t, "neomutt")
	an, binh := c.Accounts[0], c.Accounts[1]
	letters(t, c.Nodes[0], an, 0, 10)

	marked := func(subject, functions string) string {
		return "<tag-pattern>~s ^" + subject + "$<enter><tag-prefix>" + functions + "<untag-pattern>~A<enter>"
	}
	end := beginNeomutt(t, c, c.Nodes[1], an, "<search>~s ^letter1$<enter><display-message><exit>"+
		marked("letter2", "<flag-message>")+
		marked("letter3", "<save-message><kill-line>=Archive<enter>")+
		marked("letter4", "<delete-message>")+
		"<sync-mailbox><quit>")
	alter(t, c.Nodes[0], an, "letter5", imap.FlagAnswered, "")
	alter(t, c.Nodes[2], an, "letter6", "", "Trash")
	letters(t, c.Nodes[0], an, 10, 20)
	end()
	beginNeomutt(t, c, c.Nodes[2], an, "<mail>"+binh.Address+"<enter>by neomutt<enter><send-message><quit>")()

	want := shownMailboxes{"Sent": {`by neomutt \Seen`}}
	for i := range 30 {
		switch subject := fmt.Sprint("letter", i); i {
		case 1:
			want.add("INBOX", subject, `\Seen`)
		case 2:
			want.add("INBOX", subject, `\Flagged`)
		case 3:
			want.add("Archive", subject)
		case 4:
		case 5:
			want.add("INBOX", subject, `\Answered`)
		case 6:
			want.add("Trash", subject)
		default:
			want.add("INBOX", subject)
		}
	}
	c.show(t, an, "after neomutt", want)
	c.show(t, binh, "who got mail by neomutt", shownMailboxes{"INBOX": {"by neomutt"}})
}
