package node

import (
	"context"
	"io"
	"net/netip"
	"strings"

	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue"
	"github.com/quorumail/quorumail/queue/filter"
	"github.com/quorumail/quorumail/store/storepb"
)

// decide is the last word on a message, in time or late.
func (c *checks) decide(ctx context.Context, m *filter.Message) (filter.Verdict, error) {
	v, err := c.scan(ctx, m)
	if err != nil {
		return v, err
	}
	return c.outbound.Judge(ctx, m, v)
}

// scan is decide without the outbound limits.
func (c *checks) scan(ctx context.Context, m *filter.Message) (filter.Verdict, error) {
	v, err := c.judge(ctx, m)
	if err == nil && v.Final {
		return filter.Allowed(ctx, m, v, c.binding(), c.origin.checker())
	}
	return v, err
}

// binding are the checks from which no rule exempts a message.
func (c *checks) binding() filter.Beside {
	list := filter.Beside{&c.attachments}
	for _, g := range c.scanners.all() {
		if g.kind.binding {
			list = append(list, g)
		}
	}
	return list
}

// Judge implements queue.Judge.
func (c *checks) Judge(ctx context.Context, m *queue.Message, entries []*storepb.QueueEntry) (queue.Verdict, error) {
	own := ownMail(m, c.trusted())
	fm := &filter.Message{QueueID: m.QueueId, Helo: m.Helo, Account: m.Account, Login: m.Origin.GetAccountAddress(), Late: true, Released: entries[0].Judged,
		Direction: direction(own), Open: func() (io.ReadCloser, error) { return m.Open(ctx) }}
	fm.From, fm.Recipients = envelopeOf(m.EnvelopeFrom, entries)
	fm.Client, _ = netip.ParseAddr(m.Client) // the zero address where there was none
	fm.TLS, fm.Cipher, _ = strings.Cut(strings.Replace(m.Origin.GetTls(), "TLS", "TLSv", 1), " ")
	v, err := c.decide(ctx, fm)
	if err != nil {
		return queue.Verdict{Stranger: !own}, err
	}
	return lateVerdict(v, own), nil
}

// lateVerdict is what a verdict means after the 250. Only what a rule forbids our own users goes back. Whatever else is refused is quarantined: a
// stranger's sender is forged as likely as not, and a notice would pass the virus on.
func lateVerdict(v filter.Verdict, own bool) queue.Verdict {
	bounce := own && v.Blocked()
	out := queue.Verdict{Stranger: !own, Reject: bounce, Quarantine: v.Action >= filter.Quarantine && !bounce, Tempfail: v.Action == filter.Tempfail,
		Hold: v.Action == filter.Hold, Junk: v.Action == filter.Junk || v.Junk, Unchecked: v.Unchecked, Headers: v.Headers, Changes: v.Changes}
	said := v.Notes
	if v.Reply != "" {
		said = append([]string{v.Reply}, said...)
	} else if len(v.Rules) > 0 {
		said = append([]string{v.Action.String() + " by rule " + strings.Join(v.Rules, ", ")}, said...)
	}
	out.Reason = strings.Join(said, "; ")
	return out
}

// envelopeOf reads addresses that were checked when the message was taken.
func envelopeOf(sender string, entries []*storepb.QueueEntry) (from smtp.Address, recipients []smtp.Address) {
	if a, err := smtp.ParseAddress(sender); err == nil {
		from = a
	}
	for _, e := range entries {
		if a, err := smtp.ParseAddress(e.Address); err == nil {
			recipients = append(recipients, a)
		}
	}
	return from, recipients
}
