package main

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/cluster/clustertest"
)

func (c *devCluster) putRules(t *testing.T, account int, script string) {
	c.at(t, 0).good(`require ["fileinto", "mailbox", "copy", "vacation", "reject", "editheader"];`+script, "sieve", "put", c.Accounts[account].Address, "own", "-", "--activate")
}

// inFolder counts an account's messages with a text in them.
func (c *devCluster) inFolder(t *testing.T, node, account int, folder, text string) (n int) {
	session := loginUTF8(t, c.Nodes[node].IMAP, c.Accounts[account])
	defer session.Close()
	for _, m := range fetchFolder(t, session, folder) {
		if bytes.Contains(m, []byte(text)) {
			n++
		}
	}
	return n
}

func (c *devCluster) awaitEmptyQueues(t *testing.T) {
	await(t, "empty queues", func() bool {
		out, _, err := c.at(t, 0).run("", "queue", "list")
		return err == nil && !strings.Contains(out, "@")
	})
}

func TestRulesRunOnEveryWayIn(t *testing.T) {
	s := newSink(t)
	c := startClusterWith(t, 3, 2, elsewhere(t, s, "elsewhere.test", "example.net"))
	an, binh, cli := c.Accounts[0], c.Accounts[1], c.at(t, 0)
	await(t, "the keys", func() bool { _, _, err := cli.run("", "dkim", "create", "example.test"); return err == nil })
	c.putRules(t, 0, `if header :is "subject" "refuse" { reject "Tôi đã chuyển đi"; stop; }
		redirect "ok@elsewhere.test"; vacation "Away."; addheader "X-Sorted" "yes"; fileinto :create "Việc";`)
	text := func(subject string) string {
		return fmt.Sprintf("From: x@example.net\r\nTo: %s\r\nSubject: %s\r\nMessage-ID: <%[2]s@example.net>\r\n\r\nHello.", an.Address, subject)
	}
	send := func(message string, to ...string) string {
		id, err := sendOnce(c.Nodes[0], to, message, func() {})
		if err != nil {
			return err.Error()
		}
		return id
	}
	large := text("mx") // so that its edited copy goes beside the log
	for range 2000 {
		large += "\r\n" + rand.Text()
	}
	id := send(large, an.Address)
	c.awaitEmptyQueues(t) // on a busy machine rules may be late, and another message would get the one vacation notice
	if err := submit(c.Nodes[1], an, []string{an.Address, "refuse.me@elsewhere.test"}, "From: "+an.Address+"\nSubject: own\n\nHello.\n"); err != nil {
		t.Fatal(err)
	}
	cli.good("", "account", "set", an.Address, "--suspended")
	send(text("suspended"), an.Address)
	cli.good("", "account", "set", an.Address, "--suspended=false")
	send(text("refuse"), an.Address, binh.Address)
	c.awaitEmptyQueues(t)

	if n := c.inFolder(t, 2, 0, "Việc", "X-Sorted: yes"); n != 4 {
		t.Errorf("%d are filed of: by MX, submitted, its bounce, from the queue", n)
	}
	if n := c.inFolder(t, 2, 1, "INBOX", "Subject: refuse"); n != 1 {
		t.Errorf("the other recipient has %d copies of what one refused", n)
	}
	var left []string
	for _, a := range s.all() {
		left = append(left, fmt.Sprintf("<%.4s> to %s, sealed %t, signed %t, refusal %t", a.from, a.to[0], a.header.Get("Arc-Seal") != "",
			a.header.Get("Dkim-Signature") != "", strings.Contains(a.raw, "Status: 5.7.1")))
	}
	if len(left) != 6 || countOf(left, "<> to ok@elsewhere.test") != 1 || // the bounce is forwarded too
		countOf(left, "<SRS0> to ok@elsewhere.test, sealed true, signed false") != 2 ||
		countOf(left, "<> to x@example.net, sealed false, signed true") != 2 || countOf(left, "refusal true") != 1 {
		t.Errorf("there left:\n%s", strings.Join(left, "\n"))
	}
	story := cli.good("", "trace", id)
	for _, want := range []string{`own, line 2: filed into "Việc"`, "forwarded to ok@elsewhere.test", "sent an auto-reply to x@example.net, in message"} {
		if !strings.Contains(story, want) {
			t.Errorf("the trace lacks %q:\n%s", want, story)
		}
	}
	await(t, "a refusal before the 250", func() bool { // on a busy machine rules may be late
		return strings.Contains(send(text("refuse")+rand.Text(), an.Address), "5.7.1 Toi da chuyen di")
	})
	c.check()
}

// A client whose node is killed around its 250 sends the message again at another.
func TestRulesActOnceWhenNodesAreKilled(t *testing.T) {
	rounds := clustertest.Sized(1, 6, 100)
	c := startCluster(t, 3, 3)
	an, deputy, writer := c.Accounts[0], c.Accounts[1], c.Accounts[2]
	c.putRules(t, 0, fmt.Sprintf(`require "enotify"; fileinto :create "Sorted"; redirect %q; notify "mailto:%s";`, deputy.Address, writer.Address))
	for i := range rounds {
		message := fmt.Sprintf("From: x@example.net\r\nSubject: round %d.\r\nMessage-ID: <%[1]d@example.net>\r\n\r\nHello.", i)
		_, _ = sendOnce(c.Nodes[i%3], []string{an.Address}, message, func() {
			time.Sleep(time.Duration((3+i*5)%12) * time.Millisecond) // what is tested is the moment of the kill
			c.kill(i % 3)
		})
		await(t, "a 250", func() bool {
			_, err := sendOnce(c.Nodes[(i+1)%3], []string{an.Address}, message, func() {})
			return err == nil
		})
		c.restart(i % 3)
		c.until("the killed node serves again", func() bool { st, ok := c.statusOf(i % 3); return ok && st.Ready })
	}
	c.awaitEmptyQueues(t)
	for i := range rounds {
		for account, folder := range []string{"Sorted", "INBOX", "INBOX"} {
			if n := c.inFolder(t, i%3, account, folder, fmt.Sprintf("round %d.", i)); n != 1 {
				t.Errorf("%s has %d messages of round %d", c.Accounts[account].Address, n, i)
			}
		}
	}
	c.check()
}

func TestRulesObeyThePolicyAndTellOfRefusals(t *testing.T) {
	s := newSink(t)
	c := startClusterWith(t, 1, 1, elsewhere(t, s, "elsewhere.test", "rival.test"))
	c.at(t, 0).good("", "policy", "add", "--action", "block", "--direction", "out", "--recipient", "*@rival.test")
	c.putRules(t, 0, `redirect :copy "ok@rival.test"; redirect :copy "refuse.me@elsewhere.test";`)
	if _, err := sendOnce(c.Nodes[0], []string{c.Accounts[0].Address}, "From: x@example.net\r\nSubject: plans\r\n\r\nHello.", func() {}); err != nil {
		t.Fatal(err)
	}
	c.awaitEmptyQueues(t)
	if left := s.all(); len(left) > 0 {
		t.Fatalf("mail left for %v", left[0].to)
	}
	await(t, "a letter about each", func() bool { return c.inFolder(t, 0, 0, "INBOX", "Please check these settings") == 2 })
}
