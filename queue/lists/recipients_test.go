package lists

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/queue"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/state"
)

// countingSnapshot counts the bytes that are read.
type countingSnapshot struct {
	kv.Snapshot
	bytes int
}

func (s *countingSnapshot) Get(key []byte) ([]byte, error) {
	value, err := s.Snapshot.Get(key)
	s.bytes += len(value)
	return value, err
}

func TestFurtherSpellingsDoNotReadTheMembers(t *testing.T) {
	r := newRig(t)
	var members []string
	for i := range 900 {
		members = append(members, fmt.Sprint("m", i, "@far.test"))
	}
	r.alias("group@example.org", true, members...)
	r.alias("list@example.org", true, members...)
	r.configure("list@example.org", Settings{Posters: Members})
	r.alias("door@example.org", false, "group@example.org")
	v, known := r.view(), state.Groups{}
	read := &countingSnapshot{Snapshot: v.Snapshot}
	v.Snapshot = read
	for spelling, group := range map[string]string{"group+1": "group", "door+2": "group", "list+3": "list", "list+owner-4": "list+owner"} {
		first := must(v.Expand(group+"@example.org", known))
		read.bytes = 0
		if x := must(v.Expand(spelling+"@example.org", known)); x.Group != group+"@example.org" || len(x.To) != len(first.To) || read.bytes > len(members) {
			t.Errorf("%s leads to %q with %d recipients, after reading %d bytes", spelling, x.Group, len(x.To), read.bytes)
		}
	}
}

func TestAdditionsAreThoseOfNewExternalMembers(t *testing.T) {
	r := newRig(t)
	for i, step := range []struct {
		by      store.AccountID
		after   time.Duration
		address string
		want    int
	}{
		{r.ids[an], 0, far, 0}, // an administrator's member
		{r.ids[an], 0, chi, 0},
		{r.ids[an], 0, "a@far.test", 1},
		{r.ids[an], 0, "b@far.test", 2}, // the first may be about to join the group
		{0, 0, "B@far.test", 1},
		{r.ids[an], 2 * keepAdditions, "c@far.test", 1},
	} {
		must(0, NoteAdded(t.Context(), r, team, step.by, r.Now.Add(step.after), []string{step.address}))
		if got := must(additionsOf(r.view(), team)); len(got) != step.want {
			t.Errorf("step %d: got %v, want %d records", i, got, step.want)
		}
	}
}

func TestARejectionOfThisSiteIsNotTheMembersFault(t *testing.T) {
	r := newRig(t)
	r.send(mail{from: an, to: team})
	address, _ := r.lastCopy()
	for reply, want := range map[string]int{
		"5.0.0 Service unavailable; Client host [203.0.113.5] blocked using zen.spamhaus.org":                         0,
		"5.0.0 rejected because 203.0.113.5 is in a black list at bl.example.net":                                     0,
		"5.0.0 https://www.spamhaus.org/query/ip/203.0.113.5":                                                         0,
		"5.0.0 SC-001 Unfortunately, messages from 203.0.113.5 weren't sent.":                                         0,
		"5.5.0 Access denied, banned sending IP [203.0.113.5]":                                                        0,
		"5.0.0 [TSS09] All messages from 203.0.113.5 will be permanently deferred":                                    0,
		"5.0.0 [2001:db8::5] Our system has detected an unusual rate of unsolicited mail":                             0,
		"5.0.0 Requested action not taken: mailbox unavailable IP address is block listed.":                           0,
		"5.0.0 DNSBL:RBL 521< 203.0.113.5 >_is_blocked.":                                                              0,
		"5.1.1 <far@strict.test>: Recipient address rejected: 203.0.113.5 is not welcome":                             0,
		"5.1.0 <team+bounce@example.org> sender rejected":                                                             0,
		"5.1.1 <blacklist@strict.test>: Recipient address rejected: User unknown in virtual mailbox table":            1,
		"5.1.1 The email account that you tried to reach does not exist. a1-2002si.12.2026.01.03 - gsmtp":             1,
		"5.4.1 Recipient address rejected: Access denied. [DB5.prod.protection.outlook.com 2026-01-03T10:11:12.345Z]": 1,
		"5.1.10 RESOLVER.ADR.RecipientNotFound; Recipient not found by SMTP address lookup":                           1,
		"5.0.0 This user doesn't have a yahoo.com account":                                                            1,
		"5.0.0 Rejected: listed at bl.example.net":                                                                    0,
		"5.0.0 Your host mail.example.org [203.0.113.5]: go away":                                                     0,
		"5.1.1 User not listed in names.nsf":                                                                          1,
		"5.0.0 Unrouteable address":                                                                                   1,
		"5.0.0 No such user at mx.strict.test [192.0.2.25]":                                                           1,
		"5.1.1 Destinataire inconnu (192.0.2.25)":                                                                     1,
		"5.0.0 host mx.strict.test[192.0.2.25] said: 550 mailbox unavailable":                                         1,
	} {
		status, text, _ := strings.Cut(reply, " ")
		expect := func(how string) {
			if got := r.member(far).Bounces; got != want {
				t.Errorf("%q %s: %d bounces, want %d", reply, how, got, want)
			}
			must(0, SetStatus(t.Context(), r, team, Subscribed, far))
		}
		must(0, r.Failed(t.Context(), r.entries(isCopy)[0], queue.Outcome{Code: 550, Status: status, Reason: text, AtRcpt: true}))
		expect("at RCPT")
		for how, bounce := range map[string]string{
			"in a DSN":  "\r\nAction: failed\r\nStatus: " + status + "\r\nDiagnostic-Code: smtp; 550\r\n " + text,
			"from Exim": "X-Failed-Recipients: " + far + "\r\n\r\n  host mx.strict.test [192.0.2.25]\r\n  SMTP error from remote mail server after RCPT TO:<" + far + ">:\r\n  550 " + reply,
		} {
			r.send(mail{from: "mailer-daemon@strict.test", client: genuine, nullSender: true, to: address,
				header: bounce + "\r\n\r\nReceived: from [203.0.113.5]\r\nSubject: our block list\r\n"})
			expect(how)
		}
	}
}
