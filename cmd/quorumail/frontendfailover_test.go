package main

import (
	"bufio"
	"crypto/tls"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/miekg/dns"

	"github.com/quorumail/quorumail/cluster/clustertest"
)

func TestSessionsOfAFrontEndOutliveTheirNodes(t *testing.T) {
	clustertest.OnlyLong(t, "starts a cluster and kills nodes")
	c := startStores(t, 3)
	f := c.startFront("f1")
	a := c.Accounts[1]
	d := f.logIn(1)
	d.imap("CREATE box")
	for i := range 5 {
		d.imap(fmt.Sprintf("APPEND box {14+}\r\nSubject: %d\r\n\r\n", i))
	}
	mustHave(t, d.imap("SELECT box"), "* 5 EXISTS")
	// elsewhere changes the mailbox at a node, behind the session's back.
	elsewhere := func(node int, commands ...string) {
		c.until("the change is made", func() bool {
			w, err := dialWire(c.Nodes[node%3].IMAP)
			if err != nil {
				return false
			}
			defer w.Close()
			for _, command := range append([]string{fmt.Sprintf("LOGIN %q %q", a.Address, a.Password), "SELECT box"}, commands...) {
				if _, err := w.do(command); err != nil {
					return false
				}
			}
			return true
		})
	}

	// The client has not heard of an expunge when its node is killed: its numbers stay until it may be told.
	node := f.carrier()
	elsewhere(node, `UID STORE 2 +FLAGS (\Deleted)`, "EXPUNGE")
	d.imap("SEARCH RETURN (SAVE) 4:5")
	c.kill(node)
	f.reaches(2)
	elsewhere(node+1, `UID STORE 3 +FLAGS (\Flagged)`)
	mustHave(t, d.imap("FETCH $ UID"), "* 4 FETCH (UID 4)", "* 5 FETCH (UID 5)")
	mustHave(t, d.imap("NOOP"), "* 2 EXPUNGE")
	mustHave(t, d.imap("FETCH 2 (UID FLAGS)"), "UID 3", `\Flagged`)
	c.restart(node)
	f.reaches(3)

	// IDLE goes on when the node hangs, and when the next is drained.
	d.imap("ENABLE QRESYNC")
	d.say("i IDLE", "+ ")
	node = f.carrier()
	c.signal(node, syscall.SIGSTOP)
	elsewhere(node+1, `UID STORE 1 +FLAGS (\Deleted)`, "EXPUNGE")
	d.say("", "* VANISHED 1")
	c.signal(node, syscall.SIGCONT)
	f.reaches(3)
	node = f.carrier()
	c.command(node, "drain")
	elsewhere(node+1, `UID STORE 5 +FLAGS (\Answered)`)
	if heard := d.say("", "* 3 FETCH (UID 5") + d.say("DONE", "i OK"); strings.Contains(heard, "BYE") || strings.Contains(heard, "+ ") {
		t.Errorf("the client noticed:\n%s", heard)
	}
	c.command(node, "undrain")
	f.reaches(3)

	// What may have been done is not done again.
	node = f.carrier()
	c.signal(node, syscall.SIGSTOP)
	c.until("the node stands still", func() bool {
		stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", c.pid(node)))
		return strings.Contains(string(stat), ") T ")
	})
	answer := d.say("t CREATE once", "") // on a slow machine the session may have moved before
	if !strings.HasPrefix(answer, "* BYE") && !strings.HasPrefix(answer, "t OK") {
		t.Errorf("a command into the void is answered %q", answer)
	}
	c.kill(node)
	c.restart(node)
	f.reaches(3)
	_ = d.Close()

	// An account that was suspended meanwhile ends the session.
	d = f.logIn(1)
	if list := d.imap(`LIST "" once`); strings.Contains(list, "* LIST") != strings.HasPrefix(answer, "t OK") {
		t.Errorf("the command was answered %q, and there is: %s", answer, list)
	}
	node = f.carrier()
	_ = f.cmd.Process.Signal(syscall.SIGSTOP)
	c.kill(node)
	c.until("the account is suspended", func() bool {
		return c.admin((node+1)%3, "account.set", map[string]any{"address": a.Address, "suspended": true}, nil) == nil
	})
	_ = f.cmd.Process.Signal(syscall.SIGCONT)
	mustHave(t, d.last(), "* BYE")
	c.restart(node)
	f.reaches(3)

	// SMTP ends with 421, but a message that may have been taken is neither accepted nor refused. The next request of a browser goes elsewhere.
	for _, step := range []struct{ said, heard, last string }{{"", "250 2.1.5", "421"}, {"\r\nDATA", "354", ""}} {
		d = f.dial("smtp", "")
		d.say("EHLO client.test\r\nMAIL FROM:<a@elsewhere.test>\r\nRCPT TO:<"+c.Accounts[0].Address+">"+step.said, step.heard)
		node = f.carrier()
		c.kill(node)
		if rest := d.last(); rest[:min(3, len(rest))] != step.last {
			t.Errorf("after %q a session without a node is told %q", step.said, rest)
		}
		_ = d.Close()
		c.restart(node)
		f.reaches(3)
	}
	browser, site := f.browser(true)
	node = f.carrier()
	c.kill(node)
	c.until("the browser is served", func() bool { code, _ := get(browser, site+"/jmap/session"); return code == http.StatusOK })
}

func TestFrontEndFollowsItsCluster(t *testing.T) {
	clustertest.OnlyLong(t, "starts a cluster and rotates its CA")
	c := startStores(t, 3)
	f := c.startPublicFront("f1", "192.0.2.80")
	d := f.logIn(0)
	c.command(0, "cluster", "rotate-ca")
	d.imap("NOOP")

	// The names for clients lead to the front ends that are ready.
	second := c.startPublicFront("f2", "192.0.2.81")
	c.command(0, "dns", "zone", "add", "mail.front.test")
	leadsTo := func(want ...string) {
		c.until(fmt.Sprint("the name leads to ", want), func() bool {
			var got []string
			if answer, err := dns.Exchange(new(dns.Msg).SetQuestion("mail.front.test.", dns.TypeA), c.Nodes[1].DNS); err == nil {
				for _, rr := range answer.Answer {
					got = append(got, rr.(*dns.A).A.String())
				}
			}
			slices.Sort(got)
			return slices.Equal(got, want)
		})
	}
	leadsTo("192.0.2.80", "192.0.2.81")
	second.kill()
	leadsTo("192.0.2.80")
	c.command(2, "node", "remove", "f2")

	// It is away for two rotations, which do not wait for it, and a node joins meanwhile.
	f.kill()
	c.command(0, "cluster", "rotate-ca")
	c.command(0, "cluster", "rotate-ca")
	n4 := c.newLone("n4")
	n4.start("--join", c.command(0, "invite"))
	c.until("status tells of it", func() bool { return c.warnsOf(0, "the front end f1 is not responding") })
	c.until("status tells that no mail comes in", func() bool { return c.warnsOf(0, "no front end is ready") })
	f.start()
	f.reaches(4)
	f.logIn(0)

	// It is thrown away, and "join" sets up another of its name.
	f.kill()
	m := newBareMachine(t, "f1", loopback(t)+":5353")
	m.says(t, 0, "stores no mail", "join", "--offline", c.command(0, "invite", "--frontend"))
	m.says(t, 0, "f1 is a front end; ready", "status")
	m.says(t, 1, "Run this command on a store node", "account", "list")
	c.until("only the new one is known", func() bool {
		s, _ := c.statusOf(1)
		return len(s.FrontEnds) == 1 && s.FrontEnds[0].Ready && s.FrontEnds[0].Hostname == "f1.example.org"
	})
}

// BenchmarkFrontEnd compares a client of a store node with one of a front end before it, both under TLS.
func BenchmarkFrontEnd(b *testing.B) {
	c := startStores(b, 1)
	f := c.startFront("f1")
	message := "Subject: large\r\n\r\n" + strings.Repeat(strings.Repeat("x", 998)+"\r\n", 4000)
	first := f.logIn(0)
	first.imap("CREATE box")
	first.imap(fmt.Sprintf("APPEND box {%d+}\r\n%s", len(message), message))
	for _, way := range []struct{ name, address string }{{"direct", c.Nodes[0].IMAPS}, {"front", f.at("imaps")}} {
		run := func(w *wireClient, command string) {
			if _, err := w.do(command); err != nil {
				b.Fatal(err)
			}
		}
		logIn := func() *wireClient {
			conn, err := tls.Dial("tcp", way.address, &tls.Config{InsecureSkipVerify: true})
			if err != nil {
				b.Fatal(err)
			}
			w := &wireClient{Conn: conn, r: bufio.NewReaderSize(conn, 64<<10)}
			run(w, fmt.Sprintf("LOGIN %q %q", c.Accounts[0].Address, c.Accounts[0].Password))
			return w
		}
		w := logIn()
		run(w, "EXAMINE box")
		for _, step := range []struct {
			name string
			do   func()
		}{{"login", func() { _ = logIn().Close() }}, {"noop", func() { run(w, "NOOP") }}, {"fetch4MB", func() { run(w, "FETCH 1 BODY[]") }}} {
			b.Run(step.name+"/"+way.name, func(b *testing.B) {
				for b.Loop() {
					step.do()
				}
			})
		}
	}
}
