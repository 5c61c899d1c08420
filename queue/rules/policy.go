package rules

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/internal/compose"
	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/sieve"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue/filter"
	"github.com/quorumail/quorumail/store/storepb"
)

// checkPolicy judges what an action sends to some addresses as if the account had submitted it, and holds its entries where the policy says so. There is
// no client to try again, so what the policy defers is held, too.
func (r *run) checkPolicy(ctx context.Context, a sieve.Action, to []string, entries []*storepb.QueueEntry, content func() io.Reader) error {
	v, err := r.verdict(ctx, a, to, content)
	if err == nil && !blocks(v) {
		err = r.checkMembers(ctx, a, to, entries, content)
	}
	by := decidedBy(v)
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case a.Kind == sieve.Redirect && !a.Edits.None() && errors.Is(err, filter.ErrUndecided) && r.mayWaitForScanner():
		return err // the queue retries the whole delivery, so a short outage loses no forward
	case err != nil: // it may fail each time, and must not keep the message from its recipient
		return withheld(i18n.Stored("userfilter.unscanned", "the message could not be scanned: %s", err.Error()))
	case v.Unchecked: // Releasing a held entry would send it unscanned.
		return withheld(i18n.Stored("userfilter.unscanned", "the message could not be scanned: %s", by))
	case blocks(v):
		if err := r.tellOfBlock(ctx, a, strings.Join(to, ", "), v); err != nil {
			return err
		}
		return withheld(i18n.Stored("userfilter.blocked", "blocked by %s", by))
	case v.Action >= filter.Tempfail:
		for _, e := range entries {
			e.Held, e.Reason = true, oneLine(i18n.Stored("userfilter.held", "held by %s", by))
		}
		r.note(a, i18n.Stored("userfilter.mail-held", "mail to %s is held by %s", strings.Join(to, ", "), by))
		if a.Kind == sieve.Redirect {
			r.keepInstead(a)
		}
	}
	return nil
}

// scannerWait is how long after its arrival a message waits for a scanner that its forward needs.
const scannerWait = time.Hour

func (r *run) mayWaitForScanner() bool {
	return !r.taken || r.now.Sub(time.UnixMilli(r.message.ReceivedUnixMs)) < scannerWait
}

// verdict checks what an action sends. Content that a script wrote or edited is scanned. An
// unedited forward was scanned on arrival, so it passes only the policy.
func (r *run) verdict(ctx context.Context, a sieve.Action, to []string, content func() io.Reader) (filter.Verdict, error) {
	m := r.outgoing(to, content)
	if r.Scan == nil || a.Kind == sieve.Redirect && (a.Edits.None() || r.isArchiveCopy(a)) {
		return r.Policy().Check(ctx, m)
	}
	return r.Scan(ctx, m)
}

func (r *run) outgoing(to []string, content func() io.Reader) *filter.Message {
	m := &filter.Message{QueueID: r.message.QueueId, Account: r.owner.Id, Login: r.owner.Address, Direction: filter.Out,
		Open: func() (io.ReadCloser, error) { return io.NopCloser(content()), nil }}
	m.From, _ = smtp.ParseAddress(r.owner.Address)
	for _, address := range to {
		recipient, _ := smtp.ParseAddress(address) // resolve has read it
		m.Recipients = append(m.Recipients, recipient)
	}
	return m
}

// checkMembers holds or blocks the entries of single recipients behind the addresses of an action.
func (r *run) checkMembers(ctx context.Context, a sieve.Action, to []string, entries []*storepb.QueueEntry, content func() io.Reader) error {
	if r.Members == nil {
		return nil
	}
	check, named := r.Members(ctx, r.outgoing(to, content)), ""
	if len(to) == 1 { // else an entry does not say which address led to it
		named = to[0]
	}
	for _, e := range entries {
		if check == nil {
			break
		}
		if stopped, err := check.Mark(named, e); err != nil {
			return err
		} else if stopped && a.Kind == sieve.Redirect {
			r.keepInstead(a)
		}
	}
	return nil
}

// isArchiveCopy reports whether a redirect is the site's copy for an address that its script names.
// No user chooses that address, and a scanner's outage or verdict must not leave gaps in an archive.
func (r *run) isArchiveCopy(a sieve.Action) bool {
	return r.isSiteCopy(a) && slices.ContainsFunc(a.Root.Destinations(), func(d string) bool { return strings.EqualFold(d, a.Address) })
}

// blocks reports whether a verdict keeps a rule's mail from being sent at all. External senders
// decide how often rules run, so what a scanner finds is not quarantined, and spam is dropped
// instead of counting towards the stop of the account.
func blocks(v filter.Verdict) bool {
	return v.Action >= filter.Quarantine || v.Action == filter.Junk || v.Junk
}

// decidedBy names the policy rules and the findings of scanners that led to a verdict.
func decidedBy(v filter.Verdict) string {
	by := v.Notes
	if len(v.Rules) > 0 {
		by = append([]string{i18n.Stored("userfilter.policy-rule", "policy rule %s", strings.Join(v.Rules, ", "))}, by...)
	}
	return strings.Join(by, "; ")
}

// checkedReason returns the text of a reject action, or "" if it may not be sent to the sender.
func (r *run) checkedReason(ctx context.Context, a sieve.Action) (string, error) {
	if may, err := r.mayTellSender(); err != nil || !may {
		return "", err
	}
	reason := oneLine(a.Reason)
	if r.Scan == nil || reason == "" || r.message.EnvelopeFrom == "" {
		return reason, nil
	}
	var text bytes.Buffer
	fields := compose.Addresses("To", r.message.EnvelopeFrom) + compose.MessageID(smtp.NewQueueID(r.now)+"@"+r.Letters.Hostname)
	if err := r.writeNotice(&text, &sieve.Notice{Subject: "Message refused", Body: reason}, "<"+r.owner.Address+">", fields); err != nil {
		return "", err
	}
	v, err := r.verdict(ctx, a, []string{r.message.EnvelopeFrom}, func() io.Reader { return bytes.NewReader(text.Bytes()) })
	switch {
	case err != nil:
		r.note(a, i18n.Stored("userfilter.reject-text-unscanned", "omitted the rejection text, because it could not be scanned: %v", err))
	case blocks(v) || v.Action >= filter.Tempfail:
		r.note(a, i18n.Stored("userfilter.reject-text-blocked", "omitted the rejection text because of %s", decidedBy(v)))
	default:
		return reason, nil
	}
	return "", ctx.Err()
}

// tellOfBlock adds a letter to the ruling, one for all addresses that a rule blocks: strangers choose where vacation notices go.
func (r *run) tellOfBlock(ctx context.Context, a sieve.Action, to string, v filter.Verdict) error {
	whose := whoseForward(r.account, r.isSiteCopy(a))
	once, before, err := r.memo(whose, memoUnsent, unsentFor, slices.Concat([]string{string(a.Kind)}, v.Rules)...)
	if err != nil || before || slices.ContainsFunc(r.ruling.Copies, func(c *storepb.RuledCopy) bool { return proto.Equal(c.Once, once) }) {
		return err
	}
	return r.addLetter(ctx, once, unsentText(r.owner.Address, to, cmp.Or(v.Reply, decidedBy(v)), r.message.QueueId))
}
