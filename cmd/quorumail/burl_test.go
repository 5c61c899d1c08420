package main

import (
	"encoding/base64"
	"fmt"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/dev"
)

// authorizeURL returns a URLAUTH URL for the first message of a mailbox.
func (s *guardSite) authorizeURL(a dev.Account, mailbox, access string) string {
	s.t.Helper()
	var answer strings.Builder
	rump := fmt.Sprintf("imap://%s@mail.example.test/%s/;UID=1;URLAUTH=%s", strings.Replace(a.Address, "@", "%40", 1), mailbox, access)
	if _, err := s.imapSession(a).answer(fmt.Sprintf("GENURLAUTH %q INTERNAL", rump), &answer); err != nil {
		s.t.Fatal(err)
	}
	return strings.Split(answer.String(), `"`)[1]
}

// urlWorks reports whether the guest can fetch the URL that the intruder authorized.
func (x *takeover) urlWorks() bool {
	var answer strings.Builder
	if _, err := x.imapSession(x.guest).answer(fmt.Sprintf("URLFETCH %q", x.url), &answer); err != nil {
		x.t.Fatal(err)
	}
	return strings.Contains(answer.String(), "Subject: later")
}

// burlSendsUntilRevoked sends a draft by reference, before and after a password reset.
func burlSendsUntilRevoked(t *testing.T, x *takeover) {
	if err := x.imapSession(x.guest).appendMessage("Drafts", "", fmt.Appendf(nil, "From: %s\r\nSubject: by reference\r\n\r\n", x.guest.Address)); err != nil {
		t.Fatal(err)
	}
	url := x.authorizeURL(x.guest, "Drafts", "submit+"+x.guest.Address)
	send := func(a dev.Account, want string) {
		t.Helper()
		c := dialRaw(t, x.node.Submission)
		c.say("", "220")
		c.send("EHLO client.test\r\n")
		for line := ""; !strings.HasPrefix(line, "250 "); {
			var err error
			if line, err = c.in.ReadString('\n'); err != nil {
				t.Fatal(err)
			}
		}
		c.say("AUTH PLAIN "+base64.StdEncoding.EncodeToString([]byte("\x00"+a.Address+"\x00"+a.Password))+"\r\n", "235")
		c.say("MAIL FROM:<"+a.Address+">\r\n", "250")
		c.say("RCPT TO:<"+x.guest.Address+">\r\n", "250")
		c.say("BURL "+url+"\r\n", want)
		if want == "250" {
			c.say("BDAT 6 LAST\r\nadded\n", "250")
		}
	}
	send(x.app, "554")
	send(x.guest, "250")
	var inbox strings.Builder
	reader := x.imapSession(x.guest)
	for _, command := range []string{"EXAMINE INBOX", "FETCH 1:* BODY[]"} {
		if _, err := reader.answer(command, &inbox); err != nil {
			t.Fatal(err)
		}
	}
	if !strings.Contains(inbox.String(), "Subject: by reference\r\n\r\nadded\r\n") {
		t.Errorf("the INBOX has:\n%s", &inbox)
	}
	x.guest.Password = "the guest's new password"
	x.must("account.passwd", fields{"address": x.guest.Address, "password": x.guest.Password})
	send(x.guest, "554")
}
