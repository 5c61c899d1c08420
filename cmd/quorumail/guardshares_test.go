package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/dev"
)

func TestSharesAndScheduledMailEndWithTheirRights(t *testing.T) {
	site := newGuardSite(t)
	site.must("domain.add", fields{"name": "other.test"})
	for name, test := range map[string]func(*testing.T, *guardSite){
		"anyone": testAnyoneShare, "takeover": testShareAfterTakeover, "successor": testSuccessorsRights, "scheduled": testScheduledAfterRevocation,
	} {
		t.Run(name, func(t *testing.T) {
			s := *site
			s.t = t
			test(t, &s)
		})
	}
}

// imapText runs IMAP commands in a new session, and returns the answer to the last one.
func (s *guardSite) imapText(a dev.Account, commands ...string) string {
	s.t.Helper()
	c := s.imapSession(a)
	var text strings.Builder
	for _, command := range commands {
		text.Reset()
		if _, err := c.answer(command, &text); err != nil {
			s.t.Fatalf("%s: %v", command, err)
		}
	}
	return text.String()
}

func (s *guardSite) wantListed(a dev.Account, folder string, want bool) {
	s.t.Helper()
	if list := s.imapText(a, `LIST "" *`); strings.Contains(list, "Other Users/"+folder) != want {
		s.t.Errorf("%s finds %s: %t, want %t:\n%s", a.Address, folder, !want, want, list)
	}
}

func (s *guardSite) wantInInbox(a dev.Account, text string) {
	s.t.Helper()
	if inbox := s.imapText(a, "SELECT INBOX", "UID FETCH 1:* BODY.PEEK[]"); !strings.Contains(inbox, text) {
		s.t.Errorf("no message to %s has %q:\n%s", a.Address, text, inbox)
	}
}

func testAnyoneShare(t *testing.T, s *guardSite) {
	owner, near, far := s.account("owner@other.test", nil), s.account("near@other.test", nil), s.account("far@example.test", nil)
	s.imapText(owner, "CREATE x", "SETACL x anyone lr")
	s.wantListed(near, "owner@other.test/x", true)
	s.wantListed(far, "owner@other.test/x", false)
	s.must("share.add", fields{"mailbox": "owner@other.test/x", "who": "anyone", "rights": "read"})
	s.must("share.list", fields{"mailbox": owner.Address}).Is("0/site_wide", "true")
	s.imapText(owner, "CREATE x/y")
	s.wantListed(far, "owner@other.test/x", true)
	s.wantListed(far, "owner@other.test/x/y", false)
}

func testShareAfterTakeover(t *testing.T, s *guardSite) {
	victim, thief, boss := s.account("victim@example.test", nil), s.account("thief@other.test", nil), s.account("boss@example.test", nil)
	s.imapText(victim, "SETACL INBOX thief@other.test lr")
	s.wantInInbox(victim, thief.Address)
	s.must("share.add", fields{"mailbox": "victim@example.test/INBOX", "who": boss.Address, "rights": "read"})
	s.must("account.set", fields{"address": victim.Address, "suspended": true})
	s.wantListed(thief, victim.Address, false)
	s.wantListed(boss, victim.Address, true)
}

func testSuccessorsRights(t *testing.T, s *guardSite) {
	hr := s.account("hr@example.test", nil)
	s.account("leaver@example.test", nil)
	s.must("group.add", fields{"address": "managers@example.test", "targets": []string{"leaver@example.test"}})
	s.imapText(hr, "CREATE Salaries", "SETACL Salaries managers lr", "CREATE Secret", "SETACL Secret managers lr", "SETACL Secret -leaver lr")
	s.must("account.remove", fields{"address": "leaver@example.test"})
	s.wantListed(s.account("leaver@example.test", nil), "hr@example.test", false)
	s.must("group.show", fields{"address": "managers@example.test"}).Is("targets", "[]")
	s.must("undelete.restore", fields{"address": "leaver@example.test", "as": "back@example.test"})
	back := dev.Account{Address: "back@example.test", Password: guardPassword}
	s.wantListed(back, "hr@example.test/Salaries", true)
	s.wantListed(back, "hr@example.test/Secret", false)
}

func testScheduledAfterRevocation(t *testing.T, s *guardSite) {
	// The rule keeps the messages from leaving before the test has revoked their senders' rights.
	s.must("policy.add", fields{"action": "hold", "field": "recipient", "pattern": "x@far.test"})
	submit := func(a dev.Account, from string) {
		c := s.jmap(a)
		box := c.Call("Mailbox/query", `{}`).Text("ids/0")
		blob := c.Upload("message/rfc822", fmt.Sprintf("From: %s\r\nTo: x@far.test\r\nSubject: later\r\n\r\nx\r\n", from))
		email := c.Call("Email/import", `{"emails": {"e": {"blobId": $1, "mailboxIds": {$2: true}}}}`, blob, box).Text("created/e/id")
		c.Call("EmailSubmission/set", `{"create": {"s": {"emailId": $1, "identityId": $2,
			"envelope": {"mailFrom": {"email": $3, "parameters": {"HOLDFOR": "1"}}, "rcptTo": [{"email": "x@far.test"}]}}}}`,
			email, c.Call("Identity/get", `{}`).Text("list/0/id"), a.Address).Text("created/s/id")
	}
	delegate := s.account("delegate@example.test", fields{"may_send_as": []string{"ceo@other.test"}})
	suspended, removed := s.account("suspended@example.test", nil), s.account("removed@example.test", nil)
	submit(delegate, "ceo@other.test")
	submit(suspended, suspended.Address)
	submit(removed, removed.Address)
	s.must("account.set", fields{"address": delegate.Address, "may_send_as": []string{}})
	s.must("account.set", fields{"address": suspended.Address, "suspended": true})
	s.must("account.remove", fields{"address": removed.Address})
	s.must("queue.act", fields{"action": "release", "filter": fields{"held": true}})
	for address, reason := range map[string]string{delegate.Address: "send as ceo@other.test", suspended.Address: "is suspended", removed.Address: "was removed"} {
		await(t, "the mail of "+address+" is held", func() bool {
			if sent := s.far.all(); len(sent) > 0 {
				t.Fatalf("%d messages left", len(sent))
			}
			return strings.Contains(s.must("queue.list", fields{"filter": fields{"account": address, "held": true}}).String(), reason)
		})
	}
	s.wantInInbox(delegate, "held in the queue")
}
