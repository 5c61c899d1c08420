package imip

import (
	"context"
	"slices"

	"github.com/quorumail/quorumail/protocol/calendar"
	"github.com/quorumail/quorumail/protocol/calendar/calservice"
	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
	"github.com/quorumail/quorumail/queue/filter"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/calstore"
)

var verdictOf = map[smtpd.Forecast]calservice.Verdict{smtpd.WouldWait: calservice.Withheld, smtpd.WouldScanLater: calservice.Unscanned,
	smtpd.WouldJunk: calservice.Junk, smtpd.WouldRefuse: calservice.Refused, smtpd.WouldDeliver: calservice.Passed,
	smtpd.NoForecast: calservice.Undecided}

// Screen implements calservice.Guard, on any node. It composes the mail as the outbox would.
func (s *Service) Screen(ctx context.Context, message calstore.Message) []calservice.Verdict {
	verdicts := slices.Repeat([]calservice.Verdict{calservice.Withheld}, len(message.To))
	if err := (&outgoing{Service: s, Message: message}).screen(ctx, verdicts); err != nil {
		s.cfg.Logger.Warn("failed to check a calendar message", "from", message.From, "err", err)
		if !calservice.IsRefusal(err) {
			return slices.Repeat([]calservice.Verdict{calservice.Undecided}, len(message.To))
		}
	}
	return verdicts
}

func (m *outgoing) screen(ctx context.Context, verdicts []calservice.Verdict) (err error) {
	v := m.cfg.Store.View()
	m.account, err = v.Account(m.Account)
	if v.Close(); err != nil {
		return err
	}
	if m.object, err = calendar.ParseObject(m.Data); err != nil {
		return err
	} else if len(m.calendarData()) > filter.MaxCalendarBytes { // the filters would not see its attachments
		return store.ErrTooLarge
	}
	from, err := m.author(ctx)
	if err != nil {
		return err
	}
	for batch := range slices.Chunk(m.pending(), max(1, m.cfg.SMTP.Counts().Recipients)) {
		if r, refusal := m.request(from, batch); refusal == nil { // otherwise the outbox reports it
			for place, forecast := range m.cfg.SMTP.Screen(ctx, r) {
				verdicts[batch[place]] = verdictOf[forecast]
			}
		}
	}
	return nil
}

// Charge implements calservice.Guard.
func (s *Service) Charge(account store.AccountID) bool { return s.cfg.SMTP.Charge(account) }
