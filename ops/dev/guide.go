package dev

import (
	"fmt"
	"path/filepath"
	"strings"

	"github.com/quorumail/quorumail/store"
)

// guide says in a screenful how to try the cluster.
func guide(d Description, dir string) string {
	var b strings.Builder
	all := d.Nodes
	if d.Nodes = storeNodes(all); len(d.Nodes) == len(all) {
		b.WriteString("\nThe cluster is ready. You can send and read mail on any node.\n\n")
	} else {
		b.WriteString("\nThe cluster is ready. You can send and read mail on any store node.\n\n")
	}
	// Each node takes two lines, so that the table fits into 80 columns.
	row := "  %-5s %-8s %-16s %-16s %-16s %s\n"
	fmt.Fprintf(&b, row, "node", "pid", "smtp", "submission", "imap", "admin")
	fmt.Fprintf(&b, row, "", "", "lmtp", "submissions", "imaps", "metrics")
	leader, rest := d.Nodes[0], []Node{}
	for _, n := range d.Nodes {
		mark := ""
		if n.Leader {
			mark, leader = "leader", n
		} else {
			rest = append(rest, n)
		}
		fmt.Fprintf(&b, row, n.Name, fmt.Sprint(n.PID), n.SMTP, n.Submission, n.IMAP, n.Admin)
		fmt.Fprintf(&b, row, "", mark, n.LMTP, n.Submissions, n.IMAPS, n.Metrics)
	}
	mayFail := len(d.Nodes) > 2
	for _, n := range all {
		if n.Role != store.RoleStore.String() {
			mayFail = mayFail || n.Role == store.RoleWitness.String()
			fmt.Fprintf(&b, row, n.Name, fmt.Sprint(n.PID), "-", "-", "-", n.Admin)
			fmt.Fprintf(&b, row, "", n.Role, "-", "-", "-", n.Metrics)
		}
	}
	b.WriteString("\n  managesieve   ")
	for _, n := range d.Nodes {
		fmt.Fprintf(&b, " %s", n.ManageSieve)
	}
	b.WriteString("\n  ldap          ")
	for _, n := range d.Nodes {
		fmt.Fprintf(&b, " %s", n.LDAP)
	}
	b.WriteString("\n  dns           ")
	for _, n := range d.Nodes {
		fmt.Fprintf(&b, " %s", n.DNS)
	}
	b.WriteString("\n\n  accounts\n")
	for _, a := range d.Accounts[:2] {
		fmt.Fprintf(&b, "    %-20s %s\n", a.Address, a.Password)
	}
	if more := len(d.Accounts) - 2; more > 0 {
		fmt.Fprintf(&b, "    and %d more: u000@example.test and so on, all with the password %s\n", more, d.Accounts[2].Password)
	}
	fmt.Fprintf(&b, "\nWebmail (served by any running node):  %s\n", d.Page)
	b.WriteString("(Your browser will warn once, because the cluster's own CA signed the certificate.)\n")
	// Both lines go to nodes that stay when the leader is killed.
	send, read := leader, leader
	if len(rest) > 0 {
		send, read = rest[0], rest[len(rest)-1]
	}
	b.WriteString(lines(d, send, read, leader, mayFail))
	fmt.Fprintf(&b, "\nTo restart a killed node:  %s dev restart %s --dir %s\n", d.Bin, leader.Name, dir)
	fmt.Fprintf(&b, "Metrics of %s: http://%s/metrics   log: %s\n", leader.Name, leader.Metrics, filepath.Join(dir, leader.Name, "log"))
	fmt.Fprintf(&b, "To manage the cluster:  %s account list --config %s   (or --help)\n", d.Bin, d.Config)
	b.WriteString("Press Ctrl-C to stop the cluster. Its data is kept for the next run.\n\n")
	return b.String()
}

// lines are what one pastes to try it.
func lines(d Description, send, read, leader Node, mayFail bool) string {
	an, binh := d.Accounts[0], d.Accounts[1]
	var b strings.Builder
	fmt.Fprintf(&b, "\nRun these commands to send a message on %s and read it on %s", send.Name, read.Name)
	if mayFail {
		fmt.Fprintf(&b, ". Then kill the leader, and send and read again")
	}
	fmt.Fprintf(&b, ":\n\n  printf 'From: <%[1]s>\\r\\nTo: <%[3]s>\\r\\nSubject: hello\\r\\n\\r\\nhello at %%s\\r\\n' \"$(date)\" | curl -sS smtp://%[4]s --user '%[1]s:%[2]s' --mail-from %[1]s --mail-rcpt %[3]s -T -\n",
		an.Address, an.Password, binh.Address, send.Submission)
	fmt.Fprintf(&b, "  curl -sS 'imap://%s/INBOX;UID=*' --user '%s:%s'\n", read.IMAP, binh.Address, binh.Password)
	if mayFail {
		fmt.Fprintf(&b, "  kill -9 %d\n", leader.PID)
	}
	fmt.Fprintf(&b, "\nOr send with swaks:  swaks --server %[1]s --auth-user %[2]s --auth-password %[3]s --from %[2]s --to %[4]s\n", send.Submission, an.Address, an.Password, binh.Address)
	return b.String()
}
