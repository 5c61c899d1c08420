package directory

import (
	"context"
	"fmt"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// Room is store.ErrOverQuota when a message of that many bytes would take the account over its quota, as far as this node's copy knows.
// It spares senders the transfer of what would be refused; the same quota, [state.View.Quota], decides when the message is placed.
func (d *Directory) Room(_ context.Context, id store.AccountID, sizeBytes int64) error {
	return d.local(func(v *state.View) error {
		a, err := v.Account(id)
		if err != nil {
			return err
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
			return fmt.Errorf("account %s: %w", a.GetAddress(), store.ErrOverQuota)
		}
		return nil
	})
}
