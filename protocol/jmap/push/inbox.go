package push

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/jmap/snooze"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// inboxDelivery is a type of our own, for devices that must show a notification for every push
// message, as browsers must. EmailDelivery (RFC 8621 §1.5) does not suit them: it also changes for
// junk, drafts and sent copies, and every new leader sends it again.
const inboxDelivery = "InboxDelivery"

const (
	// takeoverWindow is how far back a new leader looks for mail that its predecessor may have missed.
	takeoverWindow = 5 * time.Minute
	// maxNewAge keeps migrated mail, which has its original date, from counting as new.
	maxNewAge = 24 * time.Hour
	// maxChecked bounds the messages that one check reads, from the end of the inbox.
	maxChecked = 100
)

// inboxOnly reports whether InboxDelivery is the only state that a device follows.
func (s subscription) inboxOnly() bool {
	return slices.Equal(slices.DeleteFunc(slices.Clone(s.Types), func(t string) bool { return t == calendarAlert }), []string{inboxDelivery})
}

// sameBrowser reports whether two subscriptions would notify one browser twice. That happens when
// it has logged in again while its old session is still valid.
func (d device) sameBrowser(other device) bool {
	return d.inboxOnly() && other.inboxOnly() && d.URL == other.URL
}

// inboxCursor says which mail a device has been told of.
type inboxCursor struct {
	since    time.Time // mail that was stored earlier is not new
	delivery uint64    // the journal's last delivery to any mailbox
	nextUID  uint32    // of the inbox
	returned int64     // the Unix time of the last return from snooze
}

// firstCursor leaves out the mail from before the subscription's last renewal, which the device has
// seen.
func (p *Pusher) firstCursor(d device) inboxCursor {
	since := p.cfg.Now().Add(-takeoverWindow)
	if expires, err := time.Parse(time.RFC3339, d.Expires); err == nil && expires.Add(-maxLife).After(since) {
		since = expires.Add(-maxLife)
	}
	return inboxCursor{since: since}
}

// followInbox sends a push message whenever unread mail is delivered to the user's own inbox, or
// returns to it from snooze. The cursor advances only after a success, so the caller can call it
// again after an error.
func (p *Pusher) followInbox(ctx context.Context, d device, told *inboxCursor) (sent bool, err error) {
	watch := p.cfg.Store.Watch(d.user.Account, store.AnyMailbox)
	defer watch.Close()
	for {
		v := p.cfg.Store.View()
		next, arrived, err := told.advance(v, d.user.Account, p.cfg.Now())
		if v.Close(); err != nil {
			return sent, err
		}
		if arrived {
			if err := p.checkActive(d); err != nil {
				return sent, err
			}
			states := map[string]string{inboxDelivery: fmt.Sprintf("%d-%d", next.delivery, next.nextUID)}
			change := jmap.StateChange{Type: "StateChange", Changed: map[string]map[string]string{jmapd.AccountID(d.user.Account): states}}
			if err := p.send(ctx, d.subscription, change); err != nil {
				return sent, err
			}
			sent = true
		}
		*told = next
		task.Sleep(ctx, p.cfg.Pause)
		select {
		case <-ctx.Done():
			return sent, ctx.Err()
		case <-watch.C:
		}
	}
}

// advance returns the cursor for the current state, and reports whether new mail has arrived since c.
func (c inboxCursor) advance(v *state.View, account store.AccountID, now time.Time) (next inboxCursor, arrived bool, err error) {
	journal, err := v.Journal(account)
	if err != nil {
		return c, false, err
	}
	inbox, err := v.MailboxByName(account, "INBOX")
	if err != nil {
		return c, false, err
	}
	next = inboxCursor{since: c.since, delivery: journal.Delivery, nextUID: inbox.UidNext, returned: c.returned}
	if next.nextUID == c.nextUID {
		return next, false, nil
	}
	schedule, err := snooze.Read(v, account)
	if err != nil {
		return c, false, err
	}
	for _, at := range schedule.Returned {
		next.returned = max(next.returned, at)
	}
	anyDelivered := next.delivery != c.delivery // else whatever the inbox has gained was moved there
	first := max(c.nextUID, inbox.UidNext-min(inbox.UidNext-1, maxChecked))
	err = v.Entries(account, store.MailboxID(inbox.Id), store.UID(first), func(_ store.UID, e *storepb.Entry) bool {
		delivered := anyDelivered && !time.UnixMilli(e.SaveDateUnixMs).Before(c.since) && now.Sub(time.Unix(e.InternalDateUnix, 0)) < maxNewAge
		returned := schedule.Returned[store.EmailID(e.Email)] > max(c.returned, c.since.Unix())
		arrived = store.Flags(e.Flags)&(store.FlagSeen|store.FlagDraft|store.FlagDeleted) == 0 && (delivered || returned)
		return !arrived
	})
	return next, arrived, err
}
