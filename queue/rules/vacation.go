package rules

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/compose"
	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/sieve"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store/storepb"
)

// answer does vacation (RFC 5230).
func (r *run) answer(ctx context.Context, a sieve.Action) error {
	if why := cmp.Or(r.unwanted(), r.automatic(), r.fromList(), r.forged(), r.wantsNoAnswer()); why != "" {
		return why
	}
	sender, err := smtp.ParseAddress(r.message.EnvelopeFrom)
	if err != nil {
		return withheld(i18n.Stored("userfilter.invalid-sender", "the sender address is invalid"))
	}
	named := r.addressesIn("To", "Cc", "Bcc", "Resent-To", "Resent-Cc", "Resent-Bcc")
	owns := r.ownAddresses(a.Notice.Addresses)
	i := slices.IndexFunc(named, owns)
	switch {
	case owns(sender):
		return withheld(i18n.Stored("userfilter.own-message", "the account itself sent the message"))
	case i < 0: // RFC 5230 §4.5
		return withheld(i18n.Stored("userfilter.not-addressed", "the account is not in To or Cc"))
	}
	c := &storepb.RuledCopy{Note: said(a, i18n.Stored("userfilter.auto-replied", "sent an auto-reply to %s", sender.String()))}
	if period := a.Notice.Period; period > 0 {
		var before bool
		if c.Once, before, err = r.memo(r.account, memoAnswered, period, a.Notice.Handle, strings.ToLower(sender.Canonical())); err != nil || before {
			return cmp.Or[error](err, withheld(i18n.Stored("userfilter.replied-recently", "the sender already received one recently")))
		}
	}
	fields := compose.Addresses("To", sender.String()) + compose.Field("Auto-Submitted", "auto-replied") +
		compose.InReplyTo(r.header.Get("Message-ID"), cmp.Or(r.header.Get("References"), r.header.Get("In-Reply-To"))) // RFC 5230 §5.8
	err = r.send(ctx, a, c, []string{sender.String()}, named[i].String(), fields)
	if why, ok := err.(fault); ok { // which is the sender's
		return withheld(why.English)
	}
	return err
}

// ownAddresses tells the account's address, more that its script names, and that by which the message came unless it is a group's.
func (r *run) ownAddresses(more []string) func(smtp.Address) bool {
	own := map[string]bool{r.owner.Address: true}
	for _, s := range more {
		if a, err := smtp.ParseAddress(s); err == nil {
			own[strings.ToLower(a.Canonical())] = true
		}
	}
	named, _ := smtp.ParseAddress(r.to) // the queue has it as its sender spelled it
	to := strings.ToLower(named.Canonical())
	if boxes, err := r.view.Resolve(to); err == nil && len(boxes) == 1 && boxes[0].Account == r.account {
		own[to] = true
	}
	return func(a smtp.Address) bool { return own[strings.ToLower(a.Canonical())] }
}

// addressesIn lists those of some fields that mail can be sent to.
func (r *run) addressesIn(fields ...string) (list []smtp.Address) {
	for _, name := range fields {
		for _, value := range r.header.Values(name) {
			for _, found := range mime.ParseAddressList(value) {
				if a, err := smtp.ParseAddress(smtp.Quote(found.Mailbox) + "@" + found.Host); err == nil {
					list = append(list, a)
				}
			}
		}
	}
	return list
}
