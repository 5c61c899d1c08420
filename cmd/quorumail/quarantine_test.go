package main

import (
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
)

func TestFlagsOfTheQueueLeaveTheQuarantineAlone(t *testing.T) {
	s := newCheckedSite(t, 1, elsewhere(t, newSink(t), "far.test"))
	s.set("checks.attachments", "programs")
	s.set("checks.virus", "quarantine")
	if err := deliver(s.Nodes[0].SMTP, "x@far.test", s.an.Address, []byte("Subject: script\r\nContent-Type: message/rfc822; name=run.js\r\n\r\nx\r\n")); err != nil {
		t.Fatal(err)
	}
	s.drained()
	for _, action := range []string{"release", "bounce"} {
		hasAll(t, s.good("", "queue", action, "--held", "--yes"), "skipped: 1", "quarantine")
	}
	if left := s.waiting(admin.QueueFilter{Quarantined: true}); len(left) != 1 {
		t.Fatalf("the quarantine has %v", left)
	}
	s.good("", "quarantine", "release", "--sender", "x@far.test")
	if s.drained(); countOf(inbox(t, s.Nodes[0], s.an), "Subject: script") != 1 {
		t.Error("released, it does not come once")
	}
}
