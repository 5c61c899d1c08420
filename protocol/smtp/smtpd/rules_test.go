package smtpd

import (
	"context"
	"io"
	"testing"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// bobRefuses are the rules of account 2.
type bobRefuses struct{}

func (bobRefuses) Exist([]state.Recipient) bool { return true }

func (bobRefuses) Sort(_ context.Context, msg *storepb.AddMessage, _ *io.SectionReader) {
	for _, t := range msg.Targets {
		if t.Account == 2 {
			t.Ruling.Kind, t.Ruling.Reason = uint32(store.RulingRefused), "Đừng gửi"
		}
	}
}

// RFC 5429 §2.1.1
func TestRuleRefusesInTheReplyThatSpeaksOnlyForIt(t *testing.T) {
	for _, test := range []struct {
		mode         Mode
		hello, other string
		replies      []string
		want         store.RulingKind
	}{
		{MX, "EHLO c", "bob", []string{"550 5.7.1 Dung gui"}, store.RulingRefused},
		{MX, "EHLO c", "alice", []string{"250*"}, store.RulingLater},
		{LMTP, "LHLO c", "alice", []string{"550 5.7.1 <bob@example.test> Dung gui", "250*"}, store.RulingRefused},
	} {
		r := start(t, test.mode, func(c *Config) { c.Rules = bobRefuses{} })
		r.store.codes[2] = 7 // store.ErrDenied
		c := r.dial()
		c.expect("220*")
		c.say(test.hello, "250*")
		c.say("MAIL FROM:<x@far.test>", "250*")
		c.say("RCPT TO:<bob@example.test> NOTIFY=SUCCESS,FAILURE", "250*")
		c.say("RCPT TO:<"+test.other+"@example.test>", "250*")
		c.say("DATA", "354*")
		c.send("a: b\r\n\r\n.\r\n")
		for _, want := range test.replies {
			c.expect(want)
		}
		msg := r.store.stored()[0].msg
		if got := msg.Targets[0].Ruling; store.RulingKind(got.Kind) != test.want || got.Notify != notifySuccess|notifyFailure || len(msg.Queued) > 0 {
			t.Errorf("%v with %s: the ruling is %v, and there waits %v", test.mode, test.other, got, msg.Queued)
		}
	}
}
