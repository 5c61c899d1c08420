package mailflow

import (
	"context"
	"crypto/tls"
	"io"
	"net/netip"
	"strings"

	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
	"github.com/quorumail/quorumail/queue"
	"github.com/quorumail/quorumail/queue/filter"
	"github.com/quorumail/quorumail/store/storepb"
)

func direction(submitted bool) filter.Direction {
	if submitted {
		return filter.Out
	}
	return filter.In
}

// NeedsContent implements smtpd.Checks.
func (c *filters) NeedsContent(submitted bool) bool {
	return c.chain().NeedsContent(direction(submitted))
}

// Check implements smtpd.Checks.
func (c *filters) Check(ctx context.Context, m *smtpd.CheckedMessage) (smtpd.Verdict, error) {
	fm := &filter.Message{QueueID: m.QueueID, Client: m.Client, Helo: m.Helo, From: m.From, Recipients: m.Recipients,
		Account: uint64(m.Account), Login: m.Login, Direction: direction(m.Submitted), Open: m.Open}
	if m.TLS != nil {
		fm.TLS, fm.Cipher = strings.ReplaceAll(tls.VersionName(m.TLS.Version), "TLS ", "TLSv"), tls.CipherSuiteName(m.TLS.CipherSuite)
	}
	refusal, perMember := c.checkRoutes(ctx, fm, m.Routes)
	if refusal != nil {
		return smtpd.Verdict{Action: smtpdActions[refusal.Action], Reply: refusal.Reply, Rules: refusal.Rules}, nil
	}
	decide := c.decide
	if m.Trial {
		decide = c.predict
	}
	v, err := decide(ctx, fm)
	if err != nil {
		return smtpd.Verdict{}, err
	}
	if !m.Trial {
		c.auto.noteSent(fm, v)
	}
	return smtpd.Verdict{Action: smtpdActions[v.Action], Headers: v.Headers, Changes: v.Changes, Reply: v.Reply, Rules: v.Rules, Notes: v.Notes,
		Junk: v.Junk, JunkFor: v.JunkFor, Unchecked: v.Unchecked, PerMember: perMember}, nil
}

var smtpdActions = map[filter.Action]smtpd.Action{filter.Accept: smtpd.Accept, filter.Tag: smtpd.Tag, filter.Junk: smtpd.Junk, filter.Tempfail: smtpd.Tempfail,
	filter.Hold: smtpd.Hold, filter.Quarantine: smtpd.Quarantine, filter.Reject: smtpd.Reject}

// Judge implements queue.Judge.
func (c *filters) Judge(ctx context.Context, m *queue.Message, entries []*storepb.QueueEntry) (queue.Verdict, error) {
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

// lateVerdict translates a verdict on a message that SMTP has already accepted. Only a local user's
// message that a rule blocks is bounced. Other rejected mail is quarantined: an external sender may
// be forged, and a bounce could spread a virus.
func lateVerdict(v filter.Verdict, own bool) queue.Verdict {
	bounce := own && v.Blocked()
	out := queue.Verdict{Stranger: !own, Reject: bounce, Quarantine: v.Action >= filter.Quarantine && !bounce, Tempfail: v.Action == filter.Tempfail,
		Hold: v.Action == filter.Hold, Junk: v.Action == filter.Junk || v.Junk, Unchecked: v.Unchecked, Headers: v.Headers, Changes: v.Changes}
	out.Reason = v.Reason()
	return out
}

// envelopeOf parses addresses that were validated when the message was accepted.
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
