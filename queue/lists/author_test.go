package lists

import (
	"context"
	"io"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/queue"
)

func TestFromOfForwardedMailIsRewrittenOnlyForAGenuineStrictAuthor(t *testing.T) {
	for sent, want := range map[mail]bool{{from: far, client: genuine}: true, {from: far, client: forger}: false, {from: "x@lax.test", client: genuine}: false, {from: an}: false} {
		r := newRig(t)
		sent.to = team
		r.queue(sent)
		m := r.message(r.entries(isDue)[0])
		m.PassedBy = binh
		if got := must(r.RewriteFrom(t.Context(), m, m.Open)).FromRewritten; got != want {
			t.Errorf("%+v: rewritten is %t", sent, got)
		}
	}
}

func TestAConversionGetsNoForgerySigned(t *testing.T) {
	withoutAuthor := func(context.Context) (io.ReadCloser, error) {
		return io.NopCloser(strings.NewReader("From: Somebody :;\r\n\r\n")), nil
	}
	for _, tt := range []struct {
		from, client, by string
		want             bool
	}{
		{"é@lax.test", genuine, binh, true},
		{"é@lax.test", forger, binh, false},
		{"é@example.org", forger, binh, false},
		{far, genuine, "SRS0=hash=tt=strict.test=far@example.org", false},
	} {
		r := newRig(t)
		r.queue(mail{from: tt.from, client: tt.client, to: team})
		m := r.message(r.entries(isDue)[0])
		m.PassedBy = tt.by
		if got := must(r.RewriteFrom(t.Context(), m, withoutAuthor)).FromRewritten; got != tt.want {
			t.Errorf("%+v: rewritten is %t", tt, got)
		}
	}
}

func TestOwnersHearOnceOfAMissedPost(t *testing.T) {
	r := newRig(t)
	r.send(mail{from: binh, to: team})
	before := r.inbox(an)
	for range 2 {
		must(0, r.Failed(t.Context(), r.entries(isCopy)[0], queue.Outcome{Status: "5.3.4", Reason: "too large"}))
	}
	if r.expect("the notification", r.Told[len(r.Told)-1], "too large"); r.inbox(an) != before+1 || r.member(far).Bounces != 0 {
		t.Errorf("%d notifications and %d bounces, want 1 and 0", r.inbox(an)-before, r.member(far).Bounces)
	}
}
