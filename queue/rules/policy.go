package rules

import (
	"context"
	"io"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/protocol/sieve"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue/filter"
	"github.com/quorumail/quorumail/store/storepb"
)

// checkPolicy judges what an action sends to some addresses as if the account had submitted it, and holds its entries where the policy says so. There is
// no client to try again, so what the policy defers is held, too.
func (r *run) checkPolicy(ctx context.Context, a sieve.Action, to []string, entries []*storepb.QueueEntry, content func() io.Reader) error {
	m := &filter.Message{QueueID: r.message.QueueId, Account: r.owner.Id, Login: r.owner.Address, Direction: filter.Out,
		Open: func() (io.ReadCloser, error) { return io.NopCloser(content()), nil }}
	m.From, _ = smtp.ParseAddress(r.owner.Address)
	for _, address := range to {
		recipient, _ := smtp.ParseAddress(address) // entriesFor has read it
		m.Recipients = append(m.Recipients, recipient)
	}
	v, err := r.Policy().Check(ctx, m)
	rules := "the site's policy, rule " + strings.Join(v.Rules, ", ")
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case err != nil: // it may fail each time, and must not keep the message from its recipient
		return withheld("the site's policy cannot judge it: " + err.Error())
	case v.Action == filter.Reject:
		if err := r.tellOfBlock(ctx, a, strings.Join(to, ", "), v); err != nil {
			return err
		}
		return withheld("blocked by " + rules)
	case v.Action >= filter.Tempfail:
		for _, e := range entries {
			e.Held, e.Reason = true, oneLine("held by "+rules)
		}
		r.note(a, "mail to %s is held by %s", strings.Join(to, ", "), rules)
		if a.Kind == sieve.Redirect {
			r.keepInstead(a)
		}
	}
	return nil
}

// tellOfBlock adds a letter to the ruling, one for all addresses that a rule blocks: strangers choose where vacation notices go.
func (r *run) tellOfBlock(ctx context.Context, a sieve.Action, to string, v filter.Verdict) error {
	whose := whoseForward(r.account, r.isSiteCopy(a))
	once, before, err := r.memo(whose, memoUnsent, unsentFor, slices.Concat([]string{string(a.Kind)}, v.Rules)...)
	if err != nil || before || slices.ContainsFunc(r.ruling.Copies, func(c *storepb.RuledCopy) bool { return proto.Equal(c.Once, once) }) {
		return err
	}
	return r.addLetter(ctx, once, unsentText(r.owner.Address, to, v.Reply, r.message.QueueId))
}
