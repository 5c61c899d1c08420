package smtpd

import (
	"strings"
	"testing"

	"github.com/quorumail/quorumail/internal/compose/composetest"
)

// submitted hands a header in as alice and returns the reply, and the message's header as it is kept.
func submitted(t *testing.T, fields, pattern string) string {
	t.Helper()
	r := start(t, Submission, nil)
	c := r.login()
	c.say("MAIL FROM:<alice@example.test>", "250*")
	c.say("RCPT TO:<bob@example.test>", "250*")
	c.data(fields+"\r\nSubject: x\r\n\r\nhello\r\n", pattern)
	if !strings.HasPrefix(pattern, "250") {
		return ""
	}
	head, _, _ := strings.Cut(string(r.one().raw), "\r\n\r\n")
	return head + "\r\n"
}

// Programs write From as they like. What every reader understands stays as it is; the rest leaves as RFC 5322 has it.
func TestFromAsProgramsWriteIt(t *testing.T) {
	for name, tc := range map[string]struct{ from, want string }{
		"as it should be":             {`"Alice" <alice@example.test>`, `"Alice" <alice@example.test>`},
		"unknown charset in the name": {"=?x-unknown?q?A?= <alice@example.test>", "=?x-unknown?q?A?= <alice@example.test>"},
		"the name is the address":     {"alice@example.test <alice@example.test>", `"alice@example.test" <alice@example.test>`},
		"a tag in brackets":           {"[Shop] Orders <alice@example.test>", `"[Shop] Orders" <alice@example.test>`},
		"the whole address encoded":   {"=?utf-8?q?alice=40example=2Etest?=", "<alice@example.test>"},
		"blanks in the brackets":      {"Orders < alice@example.test >", `"Orders" <alice@example.test>`},
		"a semicolon at the end":      {"Orders <alice@example.test>;", `"Orders" <alice@example.test>`},
		"Latin-1 in the name":         {"\"M\xfcller\" <alice@example.test>", "=?utf-8?q?M=C3=BCller?= <alice@example.test>"},
		"another's address as a name": {"boss@example.test <alice@example.test>", `"boss@example.test" <alice@example.test>`},
		"two that are her own":        {"alice@example.test <alice@example.test>, alias@example.test", "\"alice@example.test\" <alice@example.test>, <alias@example.test>"},
	} {
		t.Run(name, func(t *testing.T) {
			if head := submitted(t, "From: "+tc.from, "250*"); !strings.Contains(head, "\r\nFrom: "+tc.want+"\r\n") {
				t.Errorf("the header is\n%s\nwant From: %s", head, tc.want)
			}
		})
	}
}

// The answer names the field that is meant.
func TestForeignAuthorsAreRefused(t *testing.T) {
	for fields, want := range map[string]string{
		"From: boss@example.test":                                                           "553 5.7.1 From names boss@example.test, and alice@example.test is not allowed to send as that address",
		"From: alice@example.test, boss@example.test":                                       "553 5.7.1 From names boss@example.test*",
		"From: boss@example.test\r\nSender: alice@example.test":                             "553 5.7.1 From names boss@example.test*",
		"From: alice@example.test\r\nResent-From: boss@example.test":                        "553 5.7.1 Resent-From names boss@example.test*",
		"From: x@far.test\r\nResent-From: x@far.test\r\nResent-From: alice@example.test":    "553 5.7.1 Resent-From names x@far.test*",
		"From: alice@example.test\r\nFrom: alice@example.test":                              "550 5.6.0 Message must have exactly one From header field, found 2",
		"From: undisclosed:;":                                                               "550 5.6.0 From is malformed*",
		"From: Alice":                                                                       "550 5.6.0 From is malformed*",
		"From: alice@example.test <alice@example.test> , =?utf-8?q?boss=40example=2Etest?=": "553 5.7.1 From names boss@example.test*",
	} {
		t.Run(fields, func(t *testing.T) { submitted(t, fields, want) })
	}
}

// RFC 5322 §3.6.6: what is resent keeps its author; who resends it stands in Resent-From, the newest above.
func TestResentMessageKeepsItsAuthor(t *testing.T) {
	head := submitted(t, "Resent-From: alice@example.test\r\nResent-To: bob@example.test\r\nResent-From: x@far.test\r\nFrom: x@far.test\r\nSender: y@far.test", "250*")
	if !strings.Contains(head, "\r\nFrom: x@far.test\r\nSender: y@far.test\r\n") {
		t.Errorf("the header is\n%s", head)
	}
}

// RFC 6409 §8.1: programs on web servers add a Sender of their own, which need not exist.
func TestForeignSenderGoes(t *testing.T) {
	for _, sender := range []string{"www-data@web1.far.test", "root", "a@b, c@d", "alice@example.test\r\nSender: alice@example.test"} {
		if head := submitted(t, "From: alice@example.test\r\nSender: "+sender, "250*"); strings.Contains(head, "Sender:") {
			t.Errorf("Sender %s is left in\n%s", sender, head)
		}
	}
	if head := submitted(t, "From: alice@example.test\r\nSender: alias@example.test", "250*"); !strings.Contains(head, "\r\nSender: alias@example.test\r\n") {
		t.Errorf("her own Sender is gone from\n%s", head)
	}
}

// RFC 5321 §2.4: a local part of another site stays as it came, or tokens in return addresses no longer fit.
func TestForeignRecipientsKeepTheirCase(t *testing.T) {
	r := start(t, Submission, nil)
	c := r.login()
	c.say("MAIL FROM:<Alice@example.test>", "553*") // the fake knows one spelling
	c.say("MAIL FROM:<alice@example.test>", "250*")
	c.say("RCPT TO:<Bounce+AbC=123@Elsewhere.example>", "250*")
	c.data("From: alice@example.test\r\n\r\nx\r\n", "250*")
	if q := r.one().msg.Queued; len(q) != 1 || q[0].Address != "Bounce+AbC=123@elsewhere.example" || q[0].Original != "" {
		t.Errorf("queued %v", q)
	}
}

func TestRepairedAuthorsAreValid(t *testing.T) {
	var all []string
	for _, name := range composetest.Texts() {
		a := author{name: name}
		a.address.Local, a.address.Domain = "a b", "bücher.example"
		all = append(all, writeAuthors("From", []author{a, a})+"Date: Sat, 05 Dec 2026 10:00:00 +0700\r\n\r\n")
	}
	composetest.Check(t, all...)
}
