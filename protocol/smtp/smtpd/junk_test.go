package smtpd

import (
	"bytes"
	"testing"

	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

func TestJunkGoesIntoItsFolder(t *testing.T) {
	checks := &fakeChecks{verdict: Verdict{Action: Junk, Notes: []string{"rspamd: add header"}}}
	r := start(t, MX, func(c *Config) {
		c.Checks = checks
		c.Junk = func(a store.AccountID) store.MailboxID { return store.MailboxID(a) * 10 }
	})
	c := r.dial()
	c.startData("team@example.test", "forward@example.test")
	c.data(plainMessage, "250 2.6.0 * queued")
	m := r.one()
	if len(m.msg.Targets) != 2 || m.msg.Targets[0].Mailbox != 10 || m.msg.Targets[1].Mailbox != 20 {
		t.Errorf("it goes to %v", m.msg.Targets)
	}
	if m.msg.Origin.Checks != "filed as junk rspamd: add header" {
		t.Errorf("the trace says %q", m.msg.Origin.Checks)
	}
	sameEntries(t, m.msg.Queued, &storepb.QueueEntry{Queue: 3, Address: "f@elsewhere.example", Original: "forward@example.test", Notify: notifyNever,
		Held: true, Quarantined: true, Reason: store.ReasonJunkForward})
}

func TestAnAccountsDecisionOverridesTheVerdictOnlyForIt(t *testing.T) {
	for action, want := range map[Action][2]uint64{Junk: {0, 20}, Tag: {10, 0}} {
		r := start(t, MX, func(c *Config) {
			c.Checks = &fakeChecks{verdict: Verdict{Action: action, JunkFor: map[store.AccountID]bool{1: action != Junk}}}
			c.Junk = func(a store.AccountID) store.MailboxID { return store.MailboxID(a) * 10 }
		})
		c := r.dial()
		c.startData("team@example.test")
		c.data(plainMessage, "250 2.6.0 * delivered")
		if got := r.one().msg.Targets; len(got) != 2 || [2]uint64{got[0].Mailbox, got[1].Mailbox} != want {
			t.Errorf("%s: it goes to %v, want the mailboxes %v", action.word(), got, want)
		}
	}
}

func TestQuarantinedMailReachesNobody(t *testing.T) {
	checks := &fakeChecks{content: true, verdict: Verdict{Action: Quarantine, Notes: []string{"clamd: virus Evil"}}}
	r := start(t, MX, func(c *Config) { c.Checks = checks })
	c := r.dial()
	c.startData("alice@example.test")
	c.data(plainMessage, "250 2.6.0 * queued")
	m := r.one()
	if len(m.msg.Targets) != 0 {
		t.Errorf("it goes to %v", m.msg.Targets)
	}
	sameEntries(t, m.msg.Queued, &storepb.QueueEntry{Queue: 1, Address: "alice@example.test", Held: true, Quarantined: true, Reason: "quarantined clamd: virus Evil"})
}

func TestChecksChangeFields(t *testing.T) {
	checks := &fakeChecks{content: true, verdict: Verdict{Action: Tag, Headers: []string{"X-New: a\r\n"}, Changes: []mime.HeaderChange{{Name: "X-Forged"}, {Name: "Subject", Nth: 1, Field: "Subject: b\r\n"}}}}
	r := start(t, MX, func(c *Config) { c.Checks = checks })
	c := r.dial()
	c.startData("alice@example.test")
	c.data("X-Forged: yes\r\n\tindeed\r\nSubject: a\r\nX-Last: c\r\n\r\nX-Forged: a text\r\n", "250*")
	if raw := r.one().raw; !bytes.HasSuffix(raw, []byte("\r\nSubject: b\r\nX-Last: c\r\n\r\nX-Forged: a text\r\n")) || bytes.Count(raw, []byte("X-Forged")) != 1 || !bytes.Contains(raw, []byte("X-New: a\r\n")) {
		t.Errorf("stored %q", raw)
	}
}

func TestHeldMailKeepsItsVerdictOrIsLeftAsItCame(t *testing.T) {
	for status, unchecked := range map[string]bool{"": false, store.StatusUnchecked: true} {
		checks := &fakeChecks{content: true, verdict: Verdict{Action: Hold, Junk: true, Unchecked: unchecked, Headers: []string{"X-New: a\r\n"}, Notes: []string{"a\x1bb"}}}
		r := start(t, MX, func(c *Config) { c.Checks = checks })
		c := r.dial()
		c.startData("alice@example.test")
		c.data(plainMessage, "250*")
		m := r.one()
		want := &storepb.QueueEntry{Queue: 1, Address: "alice@example.test", Held: true, Junk: !unchecked, Status: status, Reason: "held a b"}
		if want.Junk {
			want.Notify = notifyNever
		}
		sameEntries(t, m.msg.Queued, want)
		if bytes.Contains(m.raw, []byte("X-New")) == unchecked {
			t.Errorf("unchecked %t: stored %q", unchecked, m.raw)
		}
	}
}

func TestJunkThatTheOldServerReturnedMayBounce(t *testing.T) {
	r := start(t, MX, func(c *Config) { c.Checks = &fakeChecks{content: true, verdict: Verdict{Action: Junk}} })
	c := r.dial()
	c.startData("forward@example.test")
	c.data("X-Quorumail-Relayed-To: F@elsewhere.example\r\n"+plainMessage, "250 2.6.0 * queued")
	if queued := r.one().msg.Queued; len(queued) != 1 || queued[0].Notify != 0 {
		t.Errorf("queued: %v", queued)
	}
}
