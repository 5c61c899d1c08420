package outbound

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue/letter"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/storepb"
)

// MemberCopies are the copies of a post for external members whom one user has added to a list.
type MemberCopies struct {
	List    string
	AddedBy store.AccountID
	Author  store.AccountID // 0: not logged in
	Since   time.Time       // when the post arrived or the last of the members was added, whichever is later
	Entries []*storepb.QueueEntry
}

// MemberReason is the reason of the copies that an account's limits hold, unless Reason applies.
func MemberReason(account string) string {
	return i18n.Stored("outbound.member-held", "the list member was added by %s, who has reached a sending limit", account)
}

// LimitMembers counts new entries against the limits of the account that chose their recipients, and
// marks those over a limit as held. Only the account's own posts can stop it. Other people's posts
// have separate counts, or anybody could use up its limits.
func (l *Limiter) LimitMembers(ctx context.Context, c MemberCopies) error {
	s, err := l.read(c.AddedBy)
	if err != nil {
		return store.IgnoreNotFound(err) // a list outlives its owners
	}
	own, scope := c.Author == c.AddedBy, "members "
	if own {
		scope = ""
	}
	if own && s.Cause == "" && c.Since.Before(s.Since) {
		return nil // the stop held the post, and an administrator has released it
	}
	limit := l.Limits(s.Address).Recipients
	over := func(e *storepb.QueueEntry) bool {
		to, _ := smtp.ParseAddress(e.Address) // it was checked when it was added
		return limit > 0 && !l.takeRecipient(s, scope, to, limit)
	}
	if own && s.Cause == "" && slices.ContainsFunc(c.Entries, over) {
		s.Cause, s.Limit = Recipients, limit
		if err := l.stop(ctx, s); err != nil {
			return err
		}
	}
	reason, held := MemberReason(s.Address), false
	if own && s.Cause != "" {
		reason = Reason
	}
	for _, e := range c.Entries {
		if s.Cause != "" || over(e) || l.Rate != nil && !l.Rate.Take(scope+s.key(), 1) {
			e.Held, e.Reason, held = true, reason, true
		}
	}
	if !held || s.Cause != "" { // a stop has its own notification
		return nil
	}
	return l.notifyHeld(ctx, s, c.List)
}

// notifications limits those about held members to one an hour for each account.
var notifications = record.DeclareStrings("outbound-notified", record.OfAccountInKey, record.Transient).Expiring(time.Hour)

func (l *Limiter) notifyHeld(ctx context.Context, s Stop, list string) error {
	if row, err := notifications.Local(l.Store, record.Site, s.key()); err != nil || row.Exists() {
		return err
	}
	err := l.Letters.SendWith(ctx, letter.Letter{To: l.notified(ctx, s), Text: heldMembersText(list, s.Address)},
		notifications.Put(record.Site, s.key(), "").IfRevision(0))
	if errors.Is(err, store.ErrConflict) { // another job was first
		return nil
	}
	return err
}
