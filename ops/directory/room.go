package directory

import (
	"cmp"
	"context"
	"fmt"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Room is store.ErrOverQuota when a message of that many bytes would take the account over its quota, as far as this node's copy knows.
// It spares senders the transfer of what would be refused; the same quota, [state.View.Quota], decides when the message is placed.
// The error is store.ErrBacklogFull if the message could not wait in the queue either. For a
// suspended account, whose mail always waits, that is the only question.
func (d *Directory) Room(_ context.Context, id store.AccountID, sizeBytes int64) error {
	return d.local(func(v *state.View) error {
		a, err := v.Account(id)
		if err != nil {
			return err
		}
		if a.GetSuspended() {
			return refusedFor(a, v.RoomToWait(id, sizeBytes))
		}
		used, err := v.Usage(id)
		if err != nil {
			return err
		}
		bytes, messages, err := v.Quota(a)
		if err != nil {
			return err
		}
		if bytes > 0 && used.GetBytes()+sizeBytes > bytes || bytes > 0 && used.GetBytes() >= bytes || messages > 0 && used.GetMessages() >= messages {
			return refusedFor(a, cmp.Or(v.RoomToWait(id, sizeBytes), store.ErrOverQuota))
		}
		return nil
	})
}

func refusedFor(a *storepb.Account, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("account %s: %w", a.GetAddress(), err)
}
