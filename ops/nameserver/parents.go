package nameserver

import (
	"context"
	"maps"
	"time"

	"github.com/quorumail/quorumail/internal/task"
)

const (
	parentsEvery = 5 * time.Second
	askAgain     = time.Hour
	// askSooner is for a parent that did not answer.
	askSooner = 5 * time.Minute
	askTime   = 10 * time.Second
)

// watchParents has the leader look at the DS records of the signed zones, until ctx ends.
func (s *Service) watchParents(ctx context.Context) {
	due := map[string]time.Time{}
	task.OnLeader(ctx, parentsEvery, s.keepsZones, func(ctx context.Context) error {
		sh, err := s.current()
		if err != nil {
			return err
		}
		maps.DeleteFunc(due, func(origin string, _ time.Time) bool { return sh.Zones[origin] == nil })
		return task.ForEach(ctx, sh.origins(), func(origin string) error {
			if !sh.Zones[origin].Ring.Signed() || time.Now().Before(due[origin]) {
				return nil
			}
			due[origin] = time.Now().Add(askAgain)
			if err := s.askParent(ctx, origin); err != nil {
				s.cfg.Logger.Debug("failed to look up a zone's DS records", "pkg", "nameserver", "zone", origin, "err", err)
				due[origin] = time.Now().Add(askSooner)
			}
			return nil
		})
	}, func(error) {}) // follow reports a state that cannot be read
}

// askParent changes nothing where there is no answer: no key goes on a guess.
func (s *Service) askParent(ctx context.Context, origin string) error {
	asking, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	records, err := s.cfg.ParentDS(asking, origin)
	if err != nil {
		return err
	}
	_, err = s.changeZone(ctx, origin, func(z *stored) error {
		z.Ring.Observe(origin, records, s.cfg.Now().UTC().Truncate(time.Second), z.rollWait())
		return nil
	})
	return err
}
