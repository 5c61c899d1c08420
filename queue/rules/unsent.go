package rules

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/sieve/scripts"
	"github.com/quorumail/quorumail/queue/dsn"
	"github.com/quorumail/quorumail/queue/letter"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// unsentFor is how long nobody is told again of an address that takes no forwards, or of a rule of the policy that blocks them.
const unsentFor = 30 * 24 * time.Hour

// maxUnsentPerDay limits an account's notifications about failed forwards. They are delivered even
// to a full mailbox, and a script with variables can fail at any number of addresses.
const maxUnsentPerDay = 10

// ForwardFailed tells the account that forwarded m last that it did not reach an entry's recipient; of a copy for the site it tells the postmaster.
func (s *Sorter) ForwardFailed(ctx context.Context, m *storepb.QueueMessage, e *storepb.QueueEntry, reason string) error {
	whose := whoseForward(store.AccountID(m.Via[len(m.Via)-1]), e.SiteCopy)
	v := s.Store.View()
	once, before, err := findMemo(v, whose, memoUnsent, unsentFor, strings.ToLower(e.Address))
	today, count, uncounted := v.DailyCount(whose, memoUnsentCount)
	v.Close()
	if err := errors.Join(err, uncounted); err != nil || before || today >= maxUnsentPerDay {
		return err
	}
	to := []state.Recipient{{Account: whose, Address: e.Original}}
	if whose == scripts.Site {
		if to, err = s.Directory.Postmaster(ctx); err != nil || len(to) == 0 {
			return err
		}
	}
	err = s.Letters.Send(ctx, letter.Letter{To: to, Memo: once, MoreMemos: []*storepb.MemoChange{count},
		Text: unsentText(e.Original, e.Address, reason, m.QueueId)})
	if errors.Is(err, store.ErrConflict) { // another node has told of it
		return nil
	}
	return store.IgnoreNotFound(err)
}

func whoseForward(account store.AccountID, siteCopy bool) store.AccountID {
	if siteCopy {
		return scripts.Site
	}
	return account
}

func unsentText(owner, to, reason, queueID string) func(dsn.Language) (subject, body string) {
	return letter.Localized(i18n.New("userfilter.unsent-subject", "A forward or an automatic message was not sent"),
		i18n.New("userfilter.unsent-body", `The forwarding, the auto-reply or a filter of %s could not send a message.

    To:       %s
    Reason:   %s
    Queue ID: %s

Please check these settings, or ask your administrator. You will not be notified about this again for %d days.
`, owner, to, oneLine(reason), queueID, int(unsentFor.Hours()/24)))
}
