package main

import (
	"crypto/rand"
	"errors"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/dev"
	"github.com/quorumail/quorumail/queue/outbound"
)

func TestAStolenAccountIsStoppedAtAllNodes(t *testing.T) {
	far := newSink(t)
	s, p := newCheckedSite(t, 3, elsewhere(t, far, "far.test")), newClamd(t)
	p.start()
	postmaster := s.Accounts[3]
	s.good("", "alias", "add", "postmaster@example.test", postmaster.Address)
	s.set("checks.clamd", p.address())
	s.set("outbound.spam_per_hour", "2")
	s.set("outbound.recipients_per_hour", "2")
	send := func(node int, text string, to ...string) error {
		return submit(s.Nodes[node%3], s.an, to, "From: "+s.an.Address+"\nMessage-ID: <"+rand.Text()+"@example.test>\nSubject: a\n\n"+text+"\n")
	}
	stopped := func() bool {
		s.caughtUp()
		return strings.Contains(s.at(1).good("", "status"), "sending has been blocked for "+s.an.Address)
	}
	arrived := func(n int, sent ...error) {
		t.Helper()
		if s.drained(); errors.Join(sent...) != nil || len(far.all()) != n {
			t.Fatalf("the other site has %d messages, want %d; the user heard %v", len(far.all()), n, sent)
		}
	}
	for i := 0; !stopped(); i++ {
		if err := send(i, evil, "a@far.test"); i > 6 { // by then one node has counted enough by itself
			t.Fatalf("not stopped after %d viruses: %v", i, err)
		}
		s.drained()
	}
	arrived(0, send(0, "one", "a@far.test"), send(1, "two", "a@far.test"), send(2, "three", "a@far.test"))
	for _, a := range []dev.Account{s.an, postmaster} {
		if box := inbox(t, s.Nodes[0], a); countOf(box, "Sending is blocked for") != 1 || countOf(box, "T=C3=A0i kho=E1=BA=A3n") != 1 {
			t.Errorf("%s has %q", a.Address, box)
		}
	}
	arrived(0, send(1, "by two names", postmaster.Address, "postmaster@example.test"))
	out, _, _ := s.commandLine.run("", "doctor")
	if t.Log(out); strings.Count(out, "quorumail account resume "+s.an.Address) != 1 {
		t.Error("the doctor does not say once what to do")
	}
	s.bad(exitUsage, "--release or --delete", "", "account", "resume", s.an.Address)
	s.bad(exitFailed, "is not blocked from sending", "", "account", "resume", postmaster.Address, "--release")
	s.bad(exitFailed, "account nobody@example.test does not exist", "", "account", "resume", "nobody@example.test", "--release")
	s.good("", "account", "resume", s.an.Address, "--release")
	if arrived(3); stopped() {
		t.Fatal("it is still stopped")
	}
	if n := countOf(inbox(t, s.Nodes[0], postmaster), "by two names"); n != 1 {
		t.Errorf("who is named twice has %d copies", n)
	}

	arrived(3, send(2, "a mass", "a@far.test", "b@far.test", "c@far.test"))
	s.good("", "account", "resume", s.an.Address, "--delete", "--yes")
	s.caughtUp()
	arrived(4, send(2, "four", "a@far.test"))
	if left := s.waiting(admin.QueueFilter{Reason: outbound.Reason}); len(left) != 0 {
		t.Errorf("there waits %v", left)
	}
	s.check()
}
