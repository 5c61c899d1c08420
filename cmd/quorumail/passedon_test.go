package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/cluster/clustertest"
)

// Mail that a stranger writes to an alias goes on to another site as from ours, and what comes back from there finds him, through any node.
func TestStrangersMailIsPassedOnAndItsBounceFindsHim(t *testing.T) {
	s := newSink(t)
	c := startClusterWith(t, 3, 1, elsewhere(t, s, "elsewhere.test", "stranger.test"))
	c.at(t, 0).good("", "alias", "add", "out@example.test", "ok@elsewhere.test")
	message := func(id string) []byte {
		return []byte("From: author@stranger.test\r\nMessage-ID: <" + id + "@stranger.test>\r\n\r\nHello.\r\n")
	}
	from := func(to, id string) string {
		await(t, id+" at "+to, func() bool { return s.copies(to, "<"+id+"@stranger.test>") == 1 })
		for _, a := range s.all() {
			if a.header.Get("Message-Id") == "<"+id+"@stranger.test>" {
				return a.from
			}
		}
		return ""
	}
	if err := deliver(c.Nodes[0].SMTP, "Author@stranger.test", "out@example.test", message("m1")); err != nil {
		t.Fatal(err)
	}
	back := from("ok@elsewhere.test", "m1")
	if !strings.HasPrefix(back, "SRS0=") || !strings.HasSuffix(back, "=stranger.test=Author@example.test") {
		t.Fatalf("it goes on as from %s", back)
	}
	if err := deliver(c.Nodes[1].SMTP, "", strings.ToLower(back), message("m2")); err != nil {
		t.Fatalf("its bounce: %v", err)
	}
	if got := from("author@stranger.test", "m2"); got != "" {
		t.Errorf("the bounce goes on as from %s", got)
	}
	if err := deliver(c.Nodes[2].SMTP, "", strings.Replace(back, "Author", "victim", 1), message("m3")); err == nil || !strings.Contains(err.Error(), "Invalid SRS return address") {
		t.Errorf("a forged one is answered %v", err)
	}
	c.at(t, 0).good("", "set", "delivery.srs", "no")
	if err := deliver(c.Nodes[0].SMTP, "author@stranger.test", "out@example.test", message("m4")); err != nil {
		t.Fatal(err)
	}
	if got := from("ok@elsewhere.test", "m4"); got != "author@stranger.test" {
		t.Errorf("switched off, it goes on as from %s", got)
	}
}

// Recipients at several sites who refuse a message make one notice; its languages are the site's.
func TestSenderGetsOneNotice(t *testing.T) {
	s := newSink(t)
	domains := []string{"one.test", "two.test", "three.test", "four.test", "five.test"}
	c := startClusterWith(t, 3, 1, elsewhere(t, s, domains...))
	c.at(t, 0).good("", "set", "notice.languages", "en, vi")
	an := c.Accounts[0]
	var to []string
	for _, d := range domains {
		to = append(to, "refuse.me@"+d)
	}
	if err := submit(c.Nodes[1], an, to, fmt.Sprintf("From: %s\nMessage-ID: <m1@example.test>\n\nHello.\n", an.Address)); err != nil {
		t.Fatal(err)
	}
	var box []string
	await(t, "word of all of them", func() bool {
		box = inbox(t, c.Nodes[2], an)
		told := 0
		for _, m := range box {
			told += strings.Count(m, "Final-Recipient: ")
		}
		return told == len(domains)
	})
	if countOf(box, "multipart/report") != 1 || countOf(box, "<postmaster@example.test>") != 1 || countOf(box, "Content-Language: en, vi") != 1 {
		t.Errorf("the sender has %q", box)
	}
	if err := submit(c.Nodes[0], an, []string{"busy.me@one.test"}, fmt.Sprintf("From: %s\nMessage-ID: <m2@example.test>\n\nHello.\n", an.Address)); err != nil {
		t.Fatal(err)
	}
	c.at(t, 2).good("", "queue", "bounce", "--recipient", "busy.me@one.test", "--yes", "--reason", "Đơn vị đã đổi tên")
	await(t, "the administrator's words", func() bool {
		text := strings.ReplaceAll(strings.Join(inbox(t, c.Nodes[1], an), ""), "\r\n ", " ")
		return strings.Contains(text, "returned by the administrator: Don vi da doi ten (=?utf-8?")
	})
}

// A member whose mailbox is full gets his copy when there is room, and the others get theirs at once.
func fullGroupMemberGetsTheCopyLater(t *testing.T, c *devCluster) {
	clustertest.OnlyLong(t, "waits for a retry")
	an, full, team := c.Accounts[0], c.Accounts[1], "team@"+c.domain
	c.at(t, 0).good("", "group", "add", team, an.Address, full.Address)
	c.at(t, 0).good("", "account", "set", full.Address, "--quota", "1KiB")
	c.at(t, 1).good("", "account", "show", full.Address) // the node that takes the message knows of it now
	message := []byte("From: x@stranger.test\r\nMessage-ID: <m1@stranger.test>\r\n\r\n" + strings.Repeat("Hello.\r\n", 1000))
	if err := deliver(c.Nodes[1].SMTP, "x@stranger.test", team, message); err != nil {
		t.Fatal(err)
	}
	if countOf(inbox(t, c.Nodes[0], an), "<m1@stranger.test>") != 1 || countOf(inbox(t, c.Nodes[0], full), "<m1@stranger.test>") != 0 {
		t.Error("the wrong ones have the message")
	}
	if out := c.at(t, 2).good("", "queue", "list"); !strings.Contains(out, full.Address) || strings.Contains(out, an.Address) {
		t.Errorf("the queue says:\n%s", out)
	}
	c.at(t, 0).good("", "account", "set", full.Address, "--quota", "none")
	await(t, "his copy", func() bool { return countOf(inbox(t, c.Nodes[2], full), "<m1@stranger.test>") == 1 })
}
