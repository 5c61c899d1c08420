package rules

import (
	"strings"
	"testing"

	"github.com/quorumail/quorumail/protocol/sieve/scripts"
	"github.com/quorumail/quorumail/queue/filter"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

func (r *rig) setPolicy(action, field, pattern string) {
	set, err := filter.Compile([]filter.Rule{{ID: "r1", Action: action, Field: field, Pattern: pattern, Direction: "out"}})
	r.must(err)
	r.policy = filter.Chain{set}
}

func TestPolicyBlocksWhatRulesSend(t *testing.T) {
	for _, test := range []struct{ field, pattern, script, leaves string }{
		{"recipient", "*@far.test", `redirect "f@far.test"; redirect "g@far.test"; redirect "n@near.test";`, ">n@near.test >n@near.test"},
		{"recipient", "*@far.test", `notify "mailto:n@near.test?cc=f@far.test";`, ""},
		{"recipient", "x@far.test", `vacation "Away.";`, ""},
		{"sender", "an@example.org", `redirect "f@far.test";`, ""},
		{"subject", "hello", `redirect "f@far.test";`, ""},
		{"subject", "tuyet mat", `deleteheader "Subject"; addheader "Subject" "Tuyệt mật"; redirect "f@far.test";`, ""},
		{"body", "tuyet mat", `vacation :fcc "Sent" "Tuyệt mật.";`, ""},
	} {
		t.Run(test.script, func(t *testing.T) {
			r := newRig(t)
			r.setPolicy(filter.Block, test.field, test.pattern)
			r.put(r.an, "own", test.script)
			r.deliver(post{})
			r.deliver(post{})
			r.want("an/INBOX an/INBOX an/INBOX " + test.leaves) // one is the letter
		})
	}
}

func TestPolicyHoldsWhatRulesSend(t *testing.T) {
	for _, action := range []string{filter.Park, filter.Defer} {
		r := newRig(t)
		r.setPolicy(action, "recipient", "*@far.test")
		r.put(r.an, "own", everything)
		r.deliver(post{})
		r.waiting(store.QueueRemote, func(_ *storepb.QueueMessage, e *storepb.QueueEntry, _ string) {
			if !e.Held {
				t.Errorf("%s lets mail to %s go", action, e.Address)
			}
		})
		r.want("an/INBOX >f@far.test >n@far.test >x@far.test")
	}
}

func TestFailedForwardIsToldOnce(t *testing.T) {
	const archive = `redirect :copy "archive@far.test";`
	for _, test := range []struct{ before, own, want string }{
		{"", `redirect "f@far.test"; fileinto "Sent";`, "an/Sent an/Sent an/INBOX"},
		{archive, `discard;`, "postmaster/INBOX"},
		// The archive also gets a copy of each notification, and the postmaster hears that it failed.
		{archive, `redirect "archive@far.test"; notify "mailto:binh@example.org";`, "an/INBOX an/INBOX an/INBOX binh/INBOX binh/INBOX postmaster/INBOX"},
	} {
		r := newRig(t)
		r.put(scripts.Site, scripts.Before, test.before)
		r.put(r.an, "own", test.own)
		r.deliver(post{})
		r.deliver(post{})
		r.waiting(store.QueueRemote, func(m *storepb.QueueMessage, e *storepb.QueueEntry, _ string) {
			r.Attempt(e.Message, e.Number, &storepb.QueueOutcome{Result: uint32(store.AttemptFailed)})
			r.must(r.sorter.ForwardFailed(t.Context(), m, e, "no such user"))
		})
		r.want(test.want)
	}
}

func TestTrialShowsThePolicyAndOneLetter(t *testing.T) {
	r := newRig(t)
	r.setPolicy(filter.Block, "recipient", "*@far.test")
	r.put(r.an, "own", `redirect "f@far.test"; redirect "g@far.test";`)
	lines, _, err := r.sorter.Try(t.Context(), Trial{Account: r.an, From: "x@far.test", Message: []byte("To: an@example.org\r\n\r\n")})
	if all := strings.Join(lines, "\n"); err != nil || strings.Count(all, "blocked") != 2 || strings.Count(all, "sent a failure notification") != 1 {
		t.Errorf("%s, %v", all, err)
	}
}
