package migration

import (
	"context"
	"errors"
	"time"

	"github.com/quorumail/quorumail/store/record"
)

const sweepEvery = time.Minute

// sweep deletes the migrations of removed accounts, which ends their runs. Jobs are records of the
// site, so their passwords would otherwise outlive the account.
func (s *Service) sweep(ctx context.Context) error {
	changes, err := s.planSweep()
	if err != nil {
		return err
	}
	return record.CommitWithin(ctx, storeTimeout, s.cfg.Store, changes...)
}

// planSweep leaves to the next sweep what does not fit into one command.
func (s *Service) planSweep() (changes []record.Change, err error) {
	v := s.cfg.Store.View()
	defer v.Close()
	var failed error
	left := maxPerRequest
	err = jobs.Each(v, record.Site, "", func(row record.Row[job]) bool {
		var address string
		if address, failed = row.Value.address(v); address == "" {
			changes, left = append(changes, deletion(row.Key)...), left-1
		}
		return failed == nil && left > 0
	})
	return changes, errors.Join(err, failed)
}
