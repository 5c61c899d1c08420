package drill

import (
	"context"
	"errors"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/health"
)

// maxLate is how long after its time a scheduled drill may still start. A drill that was missed at
// night must not end the leader's process during office hours.
const maxLate = 30 * time.Minute

var errNotDue = errors.New("no drill is due")

// scheduleText returns the setting drill.schedule, or "" if it is off. A cluster that never
// schedules a drill thus never writes the record.
func (s *Service) scheduleText() string {
	if schedule := config.DrillSchedule.From(s.cfg.Lookup); !schedule.Next(s.cfg.Now()).IsZero() {
		return schedule.String()
	}
	return ""
}

// next returns when a drill is due, or the zero time for never. A new schedule counts from now.
func (s *Service) next(h history) time.Time {
	from := h.Covered
	if now := s.cfg.Now(); h.Schedule != s.scheduleText() || from.After(now.Add(24*time.Hour)) { // or a clock was far ahead
		from = now
	}
	return config.DrillSchedule.From(s.cfg.Lookup).Next(from.In(config.SiteTimeZone.From(s.cfg.Lookup)))
}

// advance moves the schedule's position to now. It returns the time that was due, which is zero
// for a new schedule, or errNotDue.
func (s *Service) advance(h *history) (due time.Time, err error) {
	now, text := s.cfg.Now(), s.scheduleText()
	if h.Schedule == text && !h.Covered.After(now.Add(24*time.Hour)) {
		if due = s.next(*h); due.IsZero() || now.Before(due) {
			return time.Time{}, errNotDue
		}
	}
	h.Schedule, h.Covered = text, now
	return due, nil
}

// startIfDue starts a scheduled drill, or records why it did not. It uses up the scheduled time
// first, so neither the next leader nor a restart can run a second drill for it.
func (s *Service) startIfDue(ctx context.Context) error {
	local, err := s.local()
	if err != nil {
		return err
	}
	due, err := s.advance(&local.history)
	if err == nil {
		err = s.update(ctx, func(h *history) (err error) {
			due, err = s.advance(h)
			return err
		})
	}
	switch {
	case errors.Is(err, errNotDue):
		return nil
	case err != nil || due.IsZero():
		return err
	case s.cfg.Now().Sub(due) > maxLate:
		err = i18n.Errorf(nil, "drill.missed", "the cluster was not running at the scheduled time")
	default:
		_, err = s.start(ctx, admin.DrillRequest{Restore: config.DrillRestore.From(s.cfg.Lookup)}, "", true)
	}
	if err == nil {
		return nil
	}
	s.cfg.Logger.Warn("failed to start the scheduled drill", "err", err)
	d := health.Drill{ID: newID(), Result: health.DrillRefused, Reason: reasonOf(err), Scheduled: true, Began: s.cfg.Now()}
	return s.update(context.WithoutCancel(ctx), func(h *history) error { // also after a change of leader
		h.add(d, s.cfg.Now())
		return nil
	})
}
