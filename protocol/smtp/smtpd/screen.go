package smtpd

import (
	"context"
	"log/slog"
	"slices"

	"github.com/quorumail/quorumail/internal/pipeline"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// Forecast is what would become of a message for one recipient.
type Forecast int

// The forecasts.
const (
	WouldWait      Forecast = iota // it is deferred, held or quarantined
	WouldScanLater                 // the checks did not finish
	WouldJunk
	WouldRefuse
	WouldDeliver
	NoForecast // the node has failed, whatever the message is
)

func forecastOf(refusal error) Forecast {
	switch reply := replyTo(refusal); {
	case !reply.Temporary():
		return WouldRefuse
	case reply.EnhancedCode[1] == 3: // the mail system (RFC 3463 §3.4)
		return NoForecast
	}
	return WouldWait
}

// Screen takes a message through the steps of Submit, but stores, logs and counts nothing. It is for
// content that reaches its recipients in another form, so it ignores their quotas, and leaves the
// rate limit to Charge. It returns a forecast for each of Request.To.
func (s *Server) Screen(ctx context.Context, r *Request) []Forecast {
	in, t := s.newIntake(ctx, r)
	in.isTrial, in.isCounted, in.log = true, true, slog.New(slog.DiscardHandler)
	if err := in.sender(t, r.From); err != nil {
		return slices.Repeat([]Forecast{forecastOf(err)}, len(r.To))
	}
	in.mail = t
	forecasts, accepted := make([]Forecast, len(r.To)), map[int]recipient{}
	for i, to := range r.To {
		before := len(t.spellings)
		if err := in.recipient("", to.Address, &to.Options); err != nil {
			forecasts[i] = forecastOf(err)
		} else if len(t.spellings) > before {
			accepted[i] = t.spelled(t.spellings[before])
		}
	}
	if len(accepted) == 0 {
		return forecasts
	}
	p := &passage{intake: in}
	defer p.close()
	err := p.run(t, r.Content, pipeline.Filter)
	m := p.m
	for i, to := range accepted {
		switch {
		case err != nil:
			forecasts[i] = forecastOf(err)
		case m.held, m.perMember && to.named() != to.boxes[0].Address: // only the queue knows whom the rule stops
			forecasts[i] = WouldWait
		case m.later:
			forecasts[i] = WouldScanLater
		case slices.ContainsFunc(to.boxes, func(b state.Recipient) bool { return m.junk.For(b.Account) }):
			forecasts[i] = WouldJunk
		default:
			forecasts[i] = WouldDeliver
		}
	}
	return forecasts
}

// Charge counts one recipient against Config.AccountRate, or reports that the limit is reached. The
// message is then submitted with Request.Counted.
func (s *Server) Charge(account store.AccountID) bool {
	in := &intake{srv: s, rateAccount: account}
	return s.cfg.AccountRate == nil || s.cfg.AccountRate.Take(in.account(), 1)
}
