package outbound

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"

	"github.com/quorumail/quorumail/protocol/sharedcount"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
	"github.com/quorumail/quorumail/queue/filter"
	"github.com/quorumail/quorumail/queue/letter"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
)

// Store is this node's copy of the state.
type Store interface{ record.Store }

// Limits are what one account may do within an hour; 0: any amount.
type Limits struct {
	Spam       int // messages that checks call junk or worse
	Recipients int // different addresses at other sites
}

// Limiter judges accounts by what they send. All fields but Rate are required.
type Limiter struct {
	Store      Store
	Counts     *sharedcount.Counter // with a window of an hour
	Limits     func(address string) Limits
	Local      func(domain string) bool
	Postmaster func(context.Context) ([]state.Recipient, error)
	Letters    *letter.Sender
	Logger     *slog.Logger
	Rate       smtpd.Rate // smtpd.Config.AccountRate, which counts by account id
}

// Reason is a part of the reason of each queue entry that a stop holds.
const Reason = "its account is stopped"

// maxHeldPerHour bounds the messages that a thief can heap up; further ones are put off.
const maxHeldPerHour = 1000

// Judge counts a message with the verdict of all checks, and answers with the one that holds. With an error the message is undecided.
func (l *Limiter) Judge(ctx context.Context, m *filter.Message, v filter.Verdict) (filter.Verdict, error) {
	if m.Account == 0 || m.Released || v.Action == filter.Tempfail { // that one comes again
		return v, nil
	}
	s, err := l.read(store.AccountID(m.Account))
	if errors.Is(err, store.ErrUpgradeUnfinished) || errors.Is(err, store.ErrNotFound) {
		return v, nil
	} else if err != nil {
		return v, err
	}
	if s.Cause == "" {
		if s.Cause, s.Limit = l.count(s, m, v); s.Cause == "" {
			return v, nil
		}
		if err := l.stop(ctx, s); err != nil && v.Action != filter.Reject {
			return v, fmt.Errorf("block sending for %s: %w", s.Address, err)
		}
	}
	return l.hold(s, m, v), nil
}

// Permits says whether an account's rules may write to an address at another site. Those that the rules choose count as if the account wrote to them.
// Answers have a count of their own, which only ends them for a while: strangers could have an account stopped by writing to it.
func (l *Limiter) Permits(ctx context.Context, account store.AccountID, to smtp.Address, answer bool) (bool, error) {
	s, err := l.read(account)
	if err != nil || s.Cause != "" {
		return false, err
	}
	if answer {
		limit := l.Limits(s.Address).Recipients
		return limit == 0 || l.Counts.Take(s.counter("answers"), 1, limit), nil
	}
	if s.Cause, s.Limit = l.count(s, &filter.Message{Recipients: []smtp.Address{to}}, filter.Verdict{}); s.Cause == "" {
		return true, nil
	}
	return false, l.stop(ctx, s)
}

// count counts a message, and says which limit that exceeds; "": none.
func (l *Limiter) count(s Stop, m *filter.Message, v filter.Verdict) (Cause, int) {
	limits := l.Limits(s.Address)
	if limits.Spam > 0 && spam(v) && !l.Counts.Take(s.counter("spam"), 1, limits.Spam) {
		return Spam, limits.Spam
	}
	if limits.Recipients == 0 || v.Action == filter.Reject {
		return "", 0
	}
	for _, r := range m.Recipients {
		if !l.takeRecipient(s, "", r, limits.Recipients) {
			return Recipients, limits.Recipients
		}
	}
	return "", 0
}

// takeRecipient counts an external address once an hour, and reports whether it is within the limit.
func (l *Limiter) takeRecipient(s Stop, scope string, to smtp.Address, limit int) bool {
	seen := s.counter(scope + "to " + to.Canonical())
	if to.Domain == "" || l.Counts.Count(seen) > 0 || l.Local(to.Domain) {
		return true
	}
	if !l.Counts.Take(s.counter(scope+"recipients"), 1, limit) {
		return false // and not seen: if the stop fails, the message exceeds the limit next time, too
	}
	l.Counts.Take(seen, 1, 1)
	return true
}

// spam tells whether a verdict speaks against the account. The site's own rules and absent checkers say nothing of who has its password.
func spam(v filter.Verdict) bool {
	return v.Junk || v.Action == filter.Junk || v.Action >= filter.Quarantine && !v.Blocked()
}

// hold is the verdict on a stopped account's message.
func (l *Limiter) hold(s Stop, m *filter.Message, v filter.Verdict) filter.Verdict {
	switch {
	case v.Action != filter.Reject && !m.Late && !l.Counts.Take(s.counter("held"), 1, maxHeldPerHour):
		return filter.Verdict{Action: filter.Tempfail, Reply: "Sending is blocked for this account, please contact your administrator", Notes: []string{Reason}}
	case v.Action >= filter.Hold: // for a reason that the end of the stop must not overrule
		return v
	}
	notes := []string{Reason} // first, for an entry has only the beginning
	if len(v.Rules) > 0 {
		notes = append(notes, "by rule "+strings.Join(v.Rules, ", "))
	}
	v.Junk, v.Action, v.Rules, v.Notes = v.Action == filter.Junk, filter.Hold, nil, append(notes, v.Notes...)
	return v
}
