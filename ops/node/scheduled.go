package node

import (
	"context"
	"errors"

	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// scheduledSenders implements queue.ScheduledSenders.
type scheduledSenders struct{ *mailflow }

func (s scheduledSenders) MaySendAs(ctx context.Context, account store.AccountID, address smtp.Address) (bool, error) {
	return s.directory.MaySendAs(ctx, account, address)
}

// AnnounceHold notifies the sender's account, or the site's postmaster if the account was removed.
func (s scheduledSenders) AnnounceHold(ctx context.Context, m *storepb.QueueMessage) error {
	v := s.replica.View()
	account, err := v.Account(store.AccountID(m.Account))
	v.Close()
	to := []state.Recipient{{Account: store.AccountID(m.Account), Address: account.GetAddress()}}
	if errors.Is(err, store.ErrNotFound) {
		to, err = s.directory.Postmaster(ctx)
	}
	if err != nil || len(to) == 0 {
		return err
	}
	return s.letters().AnnounceScheduledHold(ctx, s.replica.View, to, m)
}
