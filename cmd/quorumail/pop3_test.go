package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"net/textproto"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/cluster/clustertest"
	"github.com/quorumail/quorumail/ops/dev"
)

// popSession is a client of POP3 (RFC 1939).
type popSession struct {
	*textproto.Conn
	conn net.Conn
}

// errPOP is a negative reply.
var errPOP = errors.New("-ERR")

// loginPOP3 begins a session at an address. It need not succeed.
func loginPOP3(t *testing.T, address string, a dev.Account) (*popSession, error) {
	t.Helper()
	conn, err := net.DialTimeout("tcp", address, time.Until(givesUp(t)))
	if err != nil {
		return nil, err
	}
	t.Cleanup(func() { _ = conn.Close() })
	if err := conn.SetDeadline(givesUp(t)); err != nil {
		return nil, err
	}
	s := &popSession{textproto.NewConn(conn), conn}
	if _, err := s.reply(); err != nil {
		return nil, err
	}
	if _, err := s.do("USER %s", a.Address); err != nil {
		return nil, err
	}
	_, err = s.do("PASS %s", a.Password)
	return s, err
}

func (s *popSession) reply() (string, error) {
	line, err := s.ReadLine()
	if err == nil && !strings.HasPrefix(line, "+OK") {
		err = fmt.Errorf("%w: %s", errPOP, line)
	}
	return line, err
}

func (s *popSession) do(format string, args ...any) (string, error) {
	if err := s.PrintfLine(format, args...); err != nil {
		return "", err
	}
	return s.reply()
}

// must is do that has to succeed.
func (s *popSession) must(t *testing.T, format string, args ...any) string {
	t.Helper()
	line, err := s.do(format, args...)
	if err != nil {
		t.Fatalf("%s: %v", fmt.Sprintf(format, args...), err)
	}
	return line
}

// mustLoginPOP3 waits until the maildrop can be had.
func mustLoginPOP3(t *testing.T, address string, a dev.Account) (s *popSession) {
	t.Helper()
	var err error
	await(t, "a session of "+a.Address+" at "+address, func() bool {
		s, err = loginPOP3(t, address, a)
		return err == nil
	})
	return s
}

// isInUse tells whether another session has the maildrop.
func isInUse(err error) bool { return err != nil && strings.Contains(err.Error(), "[IN-USE]") }

// letters delivers messages and returns them. They have what breaks when it is read carelessly.
func letters(t *testing.T, n dev.Node, to dev.Account, from, count int) map[string][]byte {
	t.Helper()
	sent := map[string][]byte{}
	for i := from; i < from+count; i++ {
		name := fmt.Sprint("letter", i)
		sent[name] = fmt.Appendf(nil, "From: sender@example.net\r\nTo: %s\r\nSubject: %s\r\nMessage-ID: <%s.%s>\r\nDate: Tue, 3 Mar 2026 23:30:00 +0700\r\n\r\n.\r\n..\r\n.x\r\n\r\nxin chào %d\r\n",
			to.Address, name, name, to.Address, i)
		if err := deliver(n.SMTP, "sender@example.net", to.Address, sent[name]); err != nil {
			t.Error(err)
		}
	}
	return sent
}

// inboxes wants an INBOX to have so many messages at every node.
func (c *devCluster) inboxes(t *testing.T, a dev.Account, when string, want int) {
	t.Helper()
	for _, n := range c.Nodes {
		if got := len(fetchAll(t, login(t, n.IMAP, a))); got != want {
			t.Errorf("%s: %s shows %d messages, want %d", when, n.Name, got, want)
		}
	}
}

// A node that is killed between DELE and QUIT has deleted nothing, one that is killed after QUIT everything; and its lock dies with it.
func TestKilledNodeDeletesAllOrNothingByPOP3(t *testing.T) {
	c := startCluster(t, 3, 1)
	an := c.Accounts[2]
	letters(t, c.Nodes[0], an, 0, 10)
	for i := range c.Nodes {
		next := c.Nodes[(i+1)%3]
		s := mustLoginPOP3(t, c.Nodes[i].POP3, an)
		if _, err := loginPOP3(t, next.POP3, an); !isInUse(err) {
			t.Errorf("a second session at %s: %v", next.Name, err)
		}
		for n := range 3 {
			s.must(t, "DELE %d", n+1)
		}
		c.kill(i)
		s = mustLoginPOP3(t, next.POP3, an) // which the dead node does not keep out
		if line := s.must(t, "STAT"); !strings.HasPrefix(line, fmt.Sprintf("+OK %d ", 10-2*i)) {
			t.Errorf("after the death of %s: %s", c.Nodes[i].Name, line)
		}
		s.must(t, "DELE 1")
		s.must(t, "DELE 2")
		s.must(t, "QUIT")
		c.kill((i + 1) % 3) // now one node is left, and nobody can do anything
		c.restart(i)
		c.restart((i + 1) % 3)
		c.inboxes(t, an, "after QUIT", 8-2*i)
	}
	c.check()
}

// popTool is a program that fetches all mail of an account into the Maildir dir, and deletes it at the node.
type popTool struct {
	name  string
	fetch func(t *testing.T, c *devCluster, n dev.Node, a dev.Account, dir string)
}

func rcFile(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "rc")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// untilParentWaits keeps a shell alive while its parent runs: getmail 6.18 misses the end of a child that comes before it waits for it.
const untilParentWaits = "while grep -qs '^State:.[RD]' /proc/$PPID/status; do :; done"

var popTools = []popTool{
	{"fetchmail", func(t *testing.T, c *devCluster, n dev.Node, a dev.Account, dir string) { // with STLS; its status is 1 when there was no mail
		_, port, _ := strings.Cut(n.POP3, ":")
		rc := rcFile(t, fmt.Sprintf("set no syslog\npoll 127.0.0.1 service %s protocol POP3 no dns user %q password %q sslcertfile %q sslcommonname %q fetchall no keep no rewrite mda \"cat > %s/new/$$\"\n",
			port, a.Address, a.Password, c.CA, n.Name+".example.test", dir))
		runTool(t, nil, "sh", "-c", `fetchmail "$@" || [ $? = 1 ]`, "sh", "-f", rc, "-i", rc+".ids", "--pidfile", rc+".pid", "--invisible")
	}},
	{"getmail", func(t *testing.T, _ *devCluster, n dev.Node, a dev.Account, dir string) {
		host, port, _ := strings.Cut(n.POP3, ":")
		rc := rcFile(t, fmt.Sprintf("[retriever]\ntype = SimplePOP3Retriever\nserver = %s\nport = %s\nusername = %s\npassword = %s\n[destination]\ntype = MDA_external\npath = /bin/sh\narguments = (\"-c\", \"cat > %s/new/$$; %s\")\nallow_root_commands = true\n[options]\ndelete = true\ndelivered_to = false\nreceived = false\n",
			host, port, a.Address, a.Password, dir, untilParentWaits))
		runTool(t, nil, "getmail", "--getmaildir", filepath.Dir(rc), "--rcfile", rc)
	}},
	{"mpop", func(t *testing.T, c *devCluster, n dev.Node, a dev.Account, dir string) { // with TLS from the start
		host, port, _ := strings.Cut(n.POP3S, ":")
		rc := rcFile(t, fmt.Sprintf("account q\nhost %s\nport %s\ntls on\ntls_starttls off\ntls_trust_file %s\ntls_host_override %s\nuser %s\npassword %s\ndelivery maildir %s\nkeep off\nreceived_header off\n",
			host, port, c.CA, n.Name+".example.test", a.Address, a.Password, dir))
		runTool(t, nil, "mpop", "-C", rc, "--uidls-file="+rc+".ids", "q")
	}},
	{"poplib", func(t *testing.T, _ *devCluster, n dev.Node, a dev.Account, dir string) {
		runTool(t, strings.NewReader(fmt.Sprintf(`
import poplib, os
h, p = %q.split(":")
c = poplib.POP3(h, int(p)); c.user(%q); c.pass_(%q)
for line in c.uidl()[1]:
    n, id = line.decode().split()
    with open(os.path.join(%q, "new", id), "wb") as f: f.write(b"\n".join(c.retr(n)[1]) + b"\n")
    c.dele(n)
c.quit()
`, n.POP3, a.Address, a.Password, dir)), "python3", "-")
	}},
}

// Real programs fetch mail at one node while more comes in at another, and go on at a third: each message comes once, and as it was sent.
func pop3ClientsFetchEachMessageOnce(t *testing.T, c *devCluster) {
	clustertest.OnlyLong(t, "runs several other programs")
	for i, tool := range popTools {
		t.Run(tool.name, func(t *testing.T) {
			if tool.name != "poplib" {
				needTool(t, tool.name)
			}
			a, dir := c.Accounts[i], t.TempDir()
			for _, sub := range []string{"cur", "new", "tmp"} {
				if err := os.Mkdir(filepath.Join(dir, sub), 0o700); err != nil {
					t.Fatal(err)
				}
			}
			sent := letters(t, c.Nodes[0], a, 0, 10)
			more := make(chan map[string][]byte)
			go func() { more <- letters(t, c.Nodes[0], a, 10, 20) }()
			tool.fetch(t, c, c.Nodes[1], a, dir)
			for name, raw := range <-more {
				sent[name] = raw
			}
			tool.fetch(t, c, c.Nodes[2], a, dir)
			var got [][]byte
			for _, raw := range collect(t, filepath.Join(dir, "new", "*")) {
				got = append(got, bytes.ReplaceAll(raw, []byte("\n"), []byte("\r\n")))
			}
			sameMessages(t, tool.name, got, sent, false)
			c.inboxes(t, a, "after "+tool.name, 0)
		})
	}
}

// Every message of the corpus comes by POP3 as it came by SMTP, and as it came by IMAP but for the ends of its lines.
func corpusComesBackByPOP3(t *testing.T, c *devCluster) {
	messages := carriable(t)
	bySMTP, byIMAP := c.Accounts[0], c.Accounts[1]
	for name, raw := range messages {
		if err := deliver(c.Nodes[0].SMTP, "sender@example.net", bySMTP.Address, raw); err != nil {
			t.Fatalf("deliver %s: %v", name, err)
		}
	}
	writer, appended := login(t, c.Nodes[0].IMAP, byIMAP), map[string][]byte{}
	for name, raw := range corpus(t) {
		if bytes.IndexByte(raw, 0) >= 0 {
			continue
		}
		if _, err := appendMessage(writer, "INBOX", raw); err != nil {
			t.Fatalf("append %s: %v", name, err)
		}
		want := bytes.ReplaceAll(bytes.ReplaceAll(raw, []byte("\r\n"), []byte("\n")), []byte("\n"), []byte("\r\n"))
		if !bytes.HasSuffix(want, []byte("\n")) {
			want = append(want, "\r\n"...)
		}
		appended[name] = want
	}
	for _, n := range c.Nodes[1:] {
		sameMessages(t, "SMTP, read at "+n.Name, byPOP3(t, n, bySMTP), messages, false)
		sameMessages(t, "IMAP, read at "+n.Name, byPOP3(t, n, byIMAP), appended, true)
		sameMessages(t, "curl at "+n.Name, byPOP3Curl(t, n, bySMTP), messages, false)
	}
}

// byPOP3 reads a maildrop, and compares each message with its octet count.
func byPOP3(t *testing.T, n dev.Node, a dev.Account) (all [][]byte) {
	t.Helper()
	s := mustLoginPOP3(t, n.POP3, a)
	s.must(t, "LIST")
	sizes, err := s.ReadDotLines()
	if err != nil {
		t.Fatal(err)
	}
	for _, line := range sizes {
		number, size, _ := strings.Cut(line, " ")
		s.must(t, "RETR %s", number)
		raw := readDotted(t, s.R)
		if fmt.Sprint(len(raw)) != size {
			t.Errorf("message %s has %d octets, and LIST says %s", number, len(raw), size)
		}
		all = append(all, raw)
	}
	s.must(t, "QUIT")
	return all
}

// readDotted reads a message with its line ends, which textproto would change.
func readDotted(t *testing.T, r interface{ ReadBytes(byte) ([]byte, error) }) (raw []byte) {
	t.Helper()
	for {
		line, err := r.ReadBytes('\n')
		if err != nil && !errors.Is(err, io.EOF) || len(line) == 0 {
			t.Fatalf("the message breaks off: %v", err)
		}
		if string(line) == ".\r\n" {
			return raw
		}
		raw = append(raw, bytes.TrimPrefix(line, []byte("."))...)
	}
}

// byPOP3Curl reads a maildrop with curl.
func byPOP3Curl(t *testing.T, n dev.Node, a dev.Account) [][]byte {
	t.Helper()
	needTool(t, "curl")
	out := t.TempDir()
	args := []string{"-sS", "--user", a.Address + ":" + a.Password}
	for _, line := range strings.Fields(runTool(t, nil, "curl", append(args, "pop3://"+n.POP3+"/", "-X", "UIDL")...)) {
		if !strings.HasPrefix(line, "E") {
			args = append(args, fmt.Sprintf("pop3://%s/%s", n.POP3, line), "-o", filepath.Join(out, line))
		}
	}
	runTool(t, nil, "curl", args...)
	return collect(t, filepath.Join(out, "*"))
}
