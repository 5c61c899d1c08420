package smtpd

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store/state"
)

// detailDirectory takes every address for a spelling of the group without its +detail.
type detailDirectory struct{ Resolver }

func (d detailDirectory) Expand(ctx context.Context, a smtp.Address, _ state.Groups) (state.Expansion, error) {
	a.Local, _, _ = strings.Cut(a.Local, "+")
	to, err := d.Resolve(ctx, a)
	return state.Expansion{To: to, Group: a.String()}, err
}

func TestSpellingsOfAGroupAreCheckedOnceAndAllAnswered(t *testing.T) {
	const spellings = 50
	var checks atomic.Int32
	r := start(t, LMTP, func(c *Config) {
		c.Resolver = detailDirectory{c.Resolver}
		c.Restrict = func(_ Sender, to []state.Recipient) ([]state.Recipient, error) { checks.Add(1); return to, nil }
	})
	c := r.dial()
	c.expect("220 *")
	c.say("LHLO client.test", "250 *")
	c.say("MAIL FROM:<someone@elsewhere.example>", "250 *")
	for i := range spellings {
		c.say(fmt.Sprintf("RCPT TO:<many-900+%d@example.test>", i), "250 *")
	}
	c.data(plainMessage, "250 *")
	for range spellings - 1 {
		c.expect("250 *")
	}
	if m := r.one().msg; checks.Load() != 1 || len(m.Targets) != 900 || len(m.Origin.Recipients) != spellings {
		t.Errorf("%d checks, %d copies, %d recipients in the trace", checks.Load(), len(m.Targets), len(m.Origin.Recipients))
	}
}
