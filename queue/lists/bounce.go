package lists

import (
	"context"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/queue"
	"github.com/quorumail/quorumail/queue/letter"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

const (
	// forgetBouncesAfter is how long a member must go without a bounce for the count to start again.
	forgetBouncesAfter = 60 * 24 * time.Hour
	// maxBounceBytes is how much of a bounce is read. The report comes before the returned message.
	maxBounceBytes = 64 << 10
)

// The fields of a DSN (RFC 3464 §2.3.3, §2.3.4, §2.3.6).
var (
	actionField = lazy.Regexp(`(?im)^Action:[ \t]*(\w+)`)
	statusField = lazy.Regexp(`(?im)^Status:[ \t]*(\d\.\d+\.\d+)`)
	replyField  = lazy.Regexp(`(?im)^Diagnostic-Code:[ \t]*smtp;\s*(\d{3})`)
)

// addressFailures are the statuses that blame a member's address (RFC 3463). A post that is refused
// for its content, its size or a policy, or an outage of this site, must not disable members.
// Microsoft's servers use 5.4.1 and 5.5.0 for unknown recipients.
var addressFailures = []string{unspecific, "5.1.0", "5.1.1", "5.1.2", "5.1.3", "5.1.6", "5.1.10", "5.2.1", "5.4.1", "5.4.4", "5.5.0"}

// unspecific is the status of any permanent rejection that has no enhanced status code. It blames
// the address only with one of addressReplies (RFC 5321 §4.2.3).
const unspecific = "5.0.0"

var addressReplies = []int{550, 551, 553}

// Failed implements queue.Lists.
func (s *Service) Failed(ctx context.Context, e *storepb.QueueEntry, o queue.Outcome) error {
	if o.Status == unspecific && !(o.AtRcpt && slices.Contains(addressReplies, int(o.Code))) || o.Code != 0 && blamesSender(o.Status, o.Reason) ||
		!slices.Contains(addressFailures, o.Status) {
		return s.reportMissed(ctx, e, o)
	}
	return s.countBounce(ctx, e.Original, idOf(keyOf(0, e.Address)), o.Status)
}

// reportMissed sends one notification for each post that a member misses for a reason other than
// their address. Such a failure causes no DSN, and does not count as a bounce.
func (s *Service) reportMissed(ctx context.Context, e *storepb.QueueEntry, o queue.Outcome) error {
	p := &post{}
	var sent record.Row[string]
	key := func() string { return "missed " + acceptedKey(p, List{Address: e.Original}) }
	err := s.read(ctx, func(v *state.View) (err error) {
		if p.QueueMessage, err = v.QueueMessage(e.Message); err == nil {
			sent, err = accepted.Get(v, record.Site, key())
		}
		return err
	})
	if err != nil || sent.Exists() {
		return store.IgnoreNotFound(err)
	}
	subject := i18n.New("mailing-list.nested-subject", "A post to %s did not reach %s", e.Original, e.Address)
	body := i18n.New("mailing-list.missed-body", "The post %s could not be delivered to the member %s, who stays subscribed.\n\nReason: %s\n\n"+
		"Other members may have missed it too. An administrator can find them in the message trace, under the queue ID %s.\n",
		p.MessageId, e.Address, i18n.Recognize(o.Reason), p.QueueId)
	return s.reportOnce(ctx, e.Original, p, key(), letter.Letter{Text: letter.Localized(subject, body)})
}

// quotesOtherReply reports whether a DSN quotes an SMTP reply that is not one of addressReplies.
func quotesOtherReply(dsn []byte) bool {
	reply := replyField().FindSubmatch(dsn)
	if reply == nil {
		return false
	}
	code, _ := strconv.Atoi(string(reply[1])) // three digits
	return !slices.Contains(addressReplies, code)
}

// readBounce counts a message to a member's bounce address, unless it only reports a delay or is
// an automatic reply.
func (s *Service) readBounce(ctx context.Context, d decision, p *post) error {
	body, err := p.open(ctx)
	if err != nil {
		return err
	}
	defer body.Close()
	text, err := io.ReadAll(io.LimitReader(body, maxBounceBytes))
	if err != nil || d.member == (memberID{}) {
		return err
	}
	action, status := actionField().FindSubmatch(text), statusField().FindSubmatch(text)
	switch {
	case status != nil && string(status[1]) == unspecific && quotesOtherReply(text),
		status != nil && blamesSender(string(status[1]), diagnosis(string(text))),
		status == nil && blamesSender(unspecific, diagnosis(string(text))):
		return nil
	case action != nil && status != nil && strings.EqualFold(string(action[1]), "failed"):
		return s.countBounce(ctx, d.list.Address, d.member, string(status[1]))
	case action == nil && p.header.Get("X-Failed-Recipients") != "": // a bounce that is no DSN
		return s.countBounce(ctx, d.list.Address, d.member, unspecific)
	}
	return nil
}

// bounce is the change that one bounce makes.
type bounce struct {
	list    List
	member  Member // with the bounce counted
	owners  []state.Recipient
	changes []record.Change
}

// countBounce counts at most one bounce a day, so it can be repeated.
func (s *Service) countBounce(ctx context.Context, list string, id memberID, status string) error {
	if !slices.Contains(addressFailures, status) {
		return nil
	}
	return store.IgnoreNotFound(record.Retry(ctx, func() error {
		var b *bounce
		err := s.read(ctx, func(v *state.View) (err error) {
			b, err = planBounce(v, list, id, s.cfg.Now())
			return err
		})
		if err != nil || b == nil {
			return err
		} else if b.member.Status == Disabled {
			return s.cfg.Audit(ctx, Event{list, b.member.Address, Disabled}, func() error { return s.disable(ctx, b, status) })
		}
		_, err = record.Commit(ctx, s.cfg.Store, b.changes...)
		return err
	}))
}

// planBounce returns nil if the bounce does not count.
func planBounce(v *state.View, list string, id memberID, now time.Time) (*bounce, error) {
	l, err := Get(v, list)
	if err != nil {
		return nil, err
	}
	row, err := subscriptions.Get(v, record.Site, recordKey(list, id))
	if err != nil || row.Exists() && (row.Value.Status != Subscribed || dayOf(row.Value.LastBounce) == dayOf(now)) {
		return nil, err
	}
	members, err := MembersOf(v, list)
	m, found := findMember(members, id)
	if err != nil || !found {
		return nil, err
	}
	if now.Sub(m.LastBounce) > forgetBouncesAfter {
		m.Bounces = 0
	}
	if m.Bounces, m.LastBounce = m.Bounces+1, now.UTC(); l.BounceLimit > 0 && m.Bounces >= l.BounceLimit {
		m.Status = Disabled
	}
	b := &bounce{list: l, member: m}
	if b.changes, err = forgetFormer(v, list, members); err != nil {
		return nil, err
	}
	row.Value = m.Subscription
	b.changes = append(b.changes, subscriptions.Save(row))
	b.owners, err = l.owners(v)
	return b, err
}

// disable disables a member and tells the owners in one command.
func (s *Service) disable(ctx context.Context, b *bounce, status string) error {
	if len(b.owners) == 0 {
		_, err := record.Commit(ctx, s.cfg.Store, b.changes...)
		return err
	}
	subject := i18n.New("mailing-list.disabled-subject", "%s no longer receives %s", b.member.Address, b.list.Address)
	body := i18n.New("mailing-list.disabled-body", "Posts to %s could not be delivered to %s, so delivery to this member has been disabled.\n\n"+
		"Days with a bounce: %d\nLast status: %s\n\nOpen Mailing lists in the webmail's settings to remove the member, or to resume delivery.\n",
		b.list.Address, b.member.Address, b.member.Bounces, status)
	l := letter.Letter{To: b.owners, Text: letter.Localized(subject, body)}
	for _, c := range b.changes[1:] {
		memo, err := c.Memo()
		if err != nil {
			return err
		}
		l.MoreMemos = append(l.MoreMemos, memo)
	}
	return s.cfg.Letters.SendWith(ctx, l, b.changes[0])
}
