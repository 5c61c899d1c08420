package smtpd

import (
	"context"
	"fmt"
	"strings"
	"testing"
)

type rejectAll struct{}

func (rejectAll) NeedsContent(bool) bool { return false }

func (rejectAll) Check(context.Context, *CheckedMessage) (Verdict, error) {
	return Verdict{Action: Reject, Rules: []string{"r1"}}, nil
}

// startRejecting returns a server, and a function that describes the rejections since its last call.
func startRejecting(t *testing.T, mode Mode, change func(*Config)) (*rig, func() string) {
	rejections := make(chan Rejection, 100)
	r := start(t, mode, func(c *Config) {
		c.OnRejection = func(r Rejection) { rejections <- r }
		change(c)
	})
	return r, func() string {
		var lines []string
		for len(rejections) > 0 {
			r, sender := <-rejections, "-"
			if r.Sender != nil {
				sender = "<" + *r.Sender + ">"
			}
			lines = append(lines, strings.TrimSpace(fmt.Sprintf("%s %s %.9s %s %v %.9s %s %s", r.Stage, r.Client, r.Helo, sender, r.Recipients, r.Reply, r.MessageID, r.Checks)))
		}
		return strings.Join(lines, "\n")
	}
}

func TestRejectionsAreReportedAtEveryStage(t *testing.T) {
	r, reported := startRejecting(t, MX, func(c *Config) { c.Checks, c.Limits.Connections = rejectAll{}, 1 })
	c := r.dial()
	c.expect("220 *")
	r.dial().expect("421 *")
	if got, want := reported(), "connect 127.0.0.1  - [] 421 4.7.0"; got != want {
		t.Errorf("reported %q, want %q", got, want)
	}
	for _, step := range []struct{ command, reply, want string }{
		{"EHLO " + strings.Repeat("x", 600), "501 *", "helo 127.0.0.1 xxxxxxxxx - [] 501 5.5.2"},
		{"EHLO far.test", "250 *", ""},
		{"MAIL FROM:<Hoa@far.test> SIZE=999999999", "552 *", "mail 127.0.0.1 far.test <hoa@far.test> [] 552 5.3.4"},
		{"RCPT TO:<postmaster>", "503 *", ""},
		{"MAIL FROM:<no address>", "501 *", "mail 127.0.0.1 far.test <no address> [] 501 5.1.7"},
		{"MAIL FROM:<>", "250 *", ""},
		{"RCPT TO:<nobody@example.test>", "550 *", "rcpt 127.0.0.1 far.test <> [nobody@example.test] 550 5.1.1"},
		{"c2VjcmV0", "500 *", ""},
		{"AUTH PLAIN AGFuAHNlY3JldA==", "5*", ""},
		{"RCPT TO:<alice@example.test>", "250 *", ""},
		{"DATA", "354 *", ""},
		{"Message-ID: <1@far.test>\r\n\r\nHello\r\n.", "550 *", "data 127.0.0.1 far.test <> [alice@example.test] 550 5.7.1 <1@far.test> rejected by rule r1"},
		{"QUIT", "221 *", ""},
	} {
		c.say(step.command, step.reply)
		if got := reported(); got != step.want {
			t.Errorf("%.40s: reported %q, want %q", step.command, got, step.want)
		}
	}
}

func TestLMTPReportsEachRecipientOnce(t *testing.T) {
	r, reported := startRejecting(t, LMTP, func(c *Config) { c.Checks = rejectAll{} })
	c := r.dial()
	c.expect("220 *")
	for _, command := range []string{"LHLO far.test", "MAIL FROM:<>", "RCPT TO:<alice@example.test>", "RCPT TO:<bob@example.test>"} {
		c.say(command, "250 *")
	}
	c.say("DATA", "354 *")
	c.say("\r\nHello\r\n.", "550 *")
	c.expect("550 *")
	if got := reported(); strings.Count(got, "[alice@example.test]") != 1 || strings.Count(got, "[bob@example.test]") != 1 {
		t.Errorf("reported:\n%s", got)
	}
}
