package adminapi

import (
	"errors"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/internal/monitoring/tracefilter"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

const (
	// traceScanBudget bounds the work for one page, in events that are decoded.
	traceScanBudget = 100_000
	// storyCost is what finding a message's events on all days costs, in the same unit.
	storyCost = 25

	maxRowRecipients = 100
)

// traceScan finds accepted mail for one page.
type traceScan struct {
	v        *state.View
	reader   *tenant
	filter   *tracefilter.Filter
	servers  names
	accounts map[uint64]string // caches addresses
	budget   int
}

func acceptedCandidates(v *state.View, reader *tenant, filter *tracefilter.Filter, r admin.TraceSearchRequest) (c candidates, err error) {
	if onlyRejections(filter.Outcomes) {
		return c, nil
	}
	s := &traceScan{v: v, reader: reader, filter: filter, accounts: map[uint64]string{}, budget: traceScanBudget}
	if s.servers, err = serverNames(v); err != nil {
		return c, err
	}
	var failed error
	var lastDay uint32 // the day on which the filter's time range begins, once it is reached
	err = v.TracesBefore(state.TracePosition{Day: r.From.Day, QueueID: r.From.QueueID}, func(at state.TracePosition, events []*storepb.TraceEvent) bool {
		if at.Day < lastDay {
			return false
		}
		if moment(events[0].UnixMs).Before(filter.Since) {
			lastDay = at.Day
		}
		var next candidate
		next, failed = s.examine(at, events)
		c.more = s.budget <= 0 || !next.hidden && len(c.list) == r.Limit
		if !next.hidden || c.more {
			c.list = append(c.list, next)
		}
		return failed == nil && !c.more
	})
	return c, errors.Join(err, failed)
}

// examine decides whether to list a message, given its events of one day. A message is listed under
// the day on which it arrived.
func (s *traceScan) examine(at state.TracePosition, events []*storepb.TraceEvent) (candidate, error) {
	c := candidate{hidden: true, row: admin.TraceRow{Time: moment(events[0].UnixMs)},
		advance: func(cursor *admin.TraceCursor) { cursor.Day, cursor.QueueID = at.Day, at.QueueID }}
	s.budget -= len(events)
	if possible, err := s.mayMatch(at.QueueID, events); err != nil || !possible {
		return c, err
	}
	t, err := traceOf(s.v, s.reader, at.QueueID, 0, s.servers)
	s.budget -= storyCost + len(t.Events)
	if err != nil || len(t.Events) == 0 {
		return c, err
	}
	row, targets := summarizeTrace(t)
	if c.hidden = !s.filter.Matches(&row, targets); !c.hidden {
		row.Omitted = max(0, len(row.Recipients)-maxRowRecipients)
		row.Recipients = row.Recipients[:len(row.Recipients)-row.Omitted]
		c.row = row
	}
	return c, nil
}

// mayMatch is a cheap test on the stored events. It ignores the caller's domains, so a match must be
// tested again on what the caller may see.
func (s *traceScan) mayMatch(queueID string, events []*storepb.TraceEvent) (bool, error) {
	i := slices.IndexFunc(events, func(e *storepb.TraceEvent) bool { return e.Kind == "accepted" })
	if i < 0 { // also a message that a Sieve script refused: it is among the rejections
		return false, nil
	}
	arrival, o := events[i], events[i].Origin
	var targets []string
	for _, e := range events {
		for _, queued := range e.Queued {
			targets = append(targets, queuedAddress(queued))
		}
		for _, p := range e.Placed {
			address, err := s.address(p.Account)
			if err != nil {
				return false, err
			}
			targets = append(targets, address)
		}
	}
	row := admin.TraceRow{ID: queueID, Time: moment(arrival.UnixMs), Sender: &arrival.EnvelopeFrom, Recipients: o.GetRecipients(),
		Client: o.GetClient(), Helo: o.GetHelo(), Account: o.GetAccountAddress(), MessageID: o.GetMessageId()}
	return s.filter.MatchesEnvelope(&row, targets), nil
}

func onlyRejections(outcomes []string) bool {
	return len(outcomes) > 0 && !slices.ContainsFunc(outcomes, func(o string) bool { return o != admin.TraceRejected && o != admin.TraceDeferred })
}

func (s *traceScan) address(account uint64) (address string, err error) {
	address, known := s.accounts[account]
	if !known {
		address, err = addressOf(s.v, account)
		s.accounts[account] = address
	}
	return address, err
}

// queuedAddress returns the address in an element of TraceEvent.Queued.
func queuedAddress(queued string) string {
	_, address, _ := strings.Cut(queued, ": ")
	return address
}
