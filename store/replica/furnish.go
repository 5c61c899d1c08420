package replica

import (
	"context"
	"errors"
	"fmt"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// furnish is the leader's: it proposes to give older accounts the standard mailboxes that they lack, until all have been looked at. The state notes how
// far that is, so that any later leader goes on from there and no account is looked at twice.
func (r *Replica) furnish(ctx context.Context) error {
	for ctx.Err() == nil {
		left, err := r.unfurnished()
		if err != nil || left == 0 {
			return err
		}
		err = r.maintain(ctx, func(c *storepb.Command) {
			c.Op = &storepb.Command_FurnishAccounts{FurnishAccounts: &storepb.FurnishAccounts{}}
		})
		if errors.Is(err, store.ErrUnavailable) || errors.Is(err, store.ErrUnknownOutcome) {
			return nil // the next time goes on
		}
		if err != nil {
			return fmt.Errorf("create the standard folders of %d accounts: %w", left, err)
		}
	}
	return nil
}

// unfurnished is how many account ids have not been looked at.
func (r *Replica) unfurnished() (uint64, error) {
	v := r.View()
	defer v.Close()
	c, err := v.Cluster()
	if err != nil {
		return 0, fmt.Errorf("read the cluster's record: %w", err)
	}
	return c.ToFurnish - min(c.Furnished, c.ToFurnish), nil
}
