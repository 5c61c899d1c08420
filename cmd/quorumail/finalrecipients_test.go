package main

import (
	"crypto/tls"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/dev"
	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
)

func (s *checkedSite) postAs(a dev.Account, id string, to ...string) {
	s.t.Helper()
	if err := submit(s.Nodes[0], a, to, fmt.Sprintf("From: %s\nSubject: a\nMessage-ID: <%s@example.test>\n\nHello.\n", a.Address, id)); err != nil {
		s.t.Fatal(id, err)
	}
	s.drained()
}

func TestPolicyRulesSeeTheFinalRecipients(t *testing.T) {
	far := newSink(t)
	s := newCheckedSite(t, 1, elsewhere(t, far, "far.test"))
	blocked, held, forwarder := s.Accounts[0], s.Accounts[1], s.Accounts[3]
	s.good("", "group", "add", "group@example.test", blocked.Address, held.Address, "free@far.test", "blocked@far.test")
	s.good("", "mailing-list", "add", "list@example.test", "group@example.test", "--posters", "anyone")
	s.good("", "mailing-list", "add", "outer@example.test", "list@example.test", "--posters", "anyone")
	s.good("", "alias", "add", "door@example.test", blocked.Address)
	s.good("", "forward", "set", forwarder.Address, "group@example.test")
	s.good("", "policy", "add", "--action", "block", "--recipient", "blocked@far.test", "--direction", "out")
	s.good("", "policy", "add", "--action", "block", "--recipient", blocked.Address)
	for _, sender := range []string{s.an.Address, forwarder.Address} {
		s.good("", "policy", "add", "--action", "hold", "--recipient", held.Address, "--sender", sender)
	}
	for i, to := range []string{"group@example.test", "list@example.test", "outer@example.test", forwarder.Address} {
		id := fmt.Sprint("way.", i)
		s.postAs(s.an, id, strings.Replace(to, "@", "+1@", 1), to)
		waiting := s.waiting(admin.QueueFilter{})
		if len(waiting) != 1 || countOf(inbox(t, s.Nodes[0], held), id) != 0 {
			t.Fatalf("%s: the queue has %+v, want the held member's copy", to, waiting)
		}
		s.good("", "queue", "release", waiting[0].QueueID)
		s.drained()
		if len(far.all()) != i+1 || far.copies("free@far.test", "<"+id+"@example.test>") != 1 || countOf(inbox(t, s.Nodes[0], held), id) != 1 {
			t.Errorf("%s: not exactly the free and the released member have a copy", to)
		}
		if trace := s.good("", "trace", waiting[0].QueueID); !strings.Contains(trace, "blocked by policy rule") {
			t.Errorf("%s: the trace lacks the blocked members:\n%s", to, trace)
		}
	}
	if err := deliver(s.Nodes[0].SMTP, "x@far.test", "list@example.test", letterTo(held, "stranger", harmless)); err != nil {
		t.Fatal(err)
	}
	s.drained()
	for _, to := range []string{"door@example.test", strings.Replace(blocked.Address, "@", "+x@", 1)} {
		if err := deliver(s.Nodes[0].SMTP, "x@far.test", to, letterTo(blocked, "a", harmless)); err == nil || !strings.Contains(err.Error(), "550") {
			t.Errorf("%s: got %v, want a rejection", to, err)
		}
	}
	got, bounces := countOf(inbox(t, s.Nodes[0], blocked), "Message-ID: <way"), countOf(inbox(t, s.Nodes[0], s.an), "blocked by policy rule")
	if got != 0 || bounces == 0 || len(far.all()) != 5 {
		t.Errorf("the blocked account has %d copies, the sender %d bounces, and the other site %d messages", got, bounces, len(far.all()))
	}

	s.good("", "policy", "add", "--action", "allow", "--recipient", "door@example.test", "--position", "1")
	s.postAs(s.an, "allowed", "group@example.test", "door@example.test")
	s.postAs(s.an, "released", "group@example.test", held.Address)
	s.good("", "queue", "release", s.waiting(admin.QueueFilter{})[0].QueueID)
	s.drained()
	if a, r := countOf(inbox(t, s.Nodes[0], blocked), "<allowed@"), countOf(inbox(t, s.Nodes[0], held), "<released@"); a != 1 || r != 1 {
		t.Errorf("members who were also named: the allowed one has %d copies, and the released one %d", a, r)
	}
	s.good("", "verify")
}

func TestMembersAddedByAnOwnerCountAgainstTheLimits(t *testing.T) {
	const list = "news@example.test"
	far := newSink(t)
	s := newCheckedSite(t, 1, elsewhere(t, far, "far.test"))
	owner, other := s.an, s.Accounts[1]
	three := func(name string) []string {
		return []string{name + "1@far.test", name + "2@far.test", name + "3@far.test"}
	}
	s.good("", append([]string{"mailing-list", "add", list, "--owners", owner.Address, "--owners-add-external", "--posters", "anyone"}, three("admin")...)...)
	s.set("outbound.recipients_per_hour", "2")
	web := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}} // the cluster's own CA
	jmap := jmaptest.Connect(t, web, "https://"+s.Nodes[0].HTTPS, owner.Address, owner.Password)
	before := 0
	expect := func(what string, copies int, stopped bool) {
		t.Helper()
		s.drained()
		if got, is := len(far.all())-before, strings.Contains(s.good("", "status"), "sending has been blocked"); got != copies || is != stopped {
			t.Fatalf("%s: %d copies, stopped: %v; want %d, %v", what, got, is, copies, stopped)
		}
		before += copies
	}
	resume := func(copies int) {
		t.Helper()
		s.good("", "account", "resume", owner.Address, "--release")
		expect("after resume", copies, false)
	}
	s.postAs(owner, "1", list)
	expect("the administrator's members", 3, false)

	jmap.Call("MailingList/changeMembers", `{"address":$1,"add":$2}`, list, three("A"))
	s.postAs(other, "2", list)
	expect("somebody else's post", 5, false)
	jmap.Call("MailingList/changeMembers", `{"address":$1,"add":$2,"remove":$3}`, list, three("b"), three("a"))
	s.postAs(other, "3", list)
	expect("replaced members", 3, false)
	s.postAs(owner, "4", "friend@far.test")
	expect("the owner's other mail", 1, false)
	if n := countOf(inbox(t, s.Nodes[0], owner), "The external members whom"); n != 1 {
		t.Errorf("the owner has %d notifications", n)
	}
	resume(4)

	s.postAs(owner, "5", list)
	s.postAs(owner, "6", list)
	expect("the owner's posts", 0, true)
	resume(12)

	s.set("outbound.recipients_per_hour", "0")
	s.set("smtp.rate_per_account", "3")
	s.postAs(owner, "7", list)
	expect("the rate limit", 5, false)
	resume(1)

	s.set("smtp.rate_per_account", "1")
	s.good("", "mailing-list", "members", list, "--add", strings.Join(three("b"), ","))
	s.postAs(other, "8", list)
	expect("members whom an administrator has taken over", 6, false)
}
