package mailflow

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"sync/atomic"

	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
	"github.com/quorumail/quorumail/queue/filter"
	"github.com/quorumail/quorumail/queue/outbound"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// filters is the filter chain. It runs while a client sends a message (smtpd.Checks), or later from
// the incoming queue (queue.Judge).
type filters struct {
	trusted     func() []netip.Prefix // networks whose mail counts as the site's own
	rules       atomic.Pointer[filter.RuleSet]
	outbound    *outbound.Limiter
	scanners    *scanners
	attachments filter.Attachments
	auth        *senderAuth
	spam        *spamFilter
	auto        *autoTrainer
	// checkRoutes is Flow.checkRoutes.
	checkRoutes func(context.Context, *filter.Message, []smtpd.Route) (*filter.Verdict, bool)
}

// Filters returns the filter chain for SMTP sessions.
func (f *Flow) Filters() smtpd.Checks { return &f.filters }

// TrySetting tests the servers that the new value of a setting names. It implements
// directory.Config.Try.
func (f *Flow) TrySetting(ctx context.Context, name, value string) error {
	if err := f.filters.spam.try(ctx, name, value); err != nil {
		return err
	}
	if err := f.filters.auto.try(name, value); err != nil {
		return err
	}
	return f.filters.scanners.try(ctx, name, value)
}

// loadRules reads the policy rules. It skips a rule that another version accepted and this one cannot
// compile; the other rules still apply.
func (c *filters) loadRules(v *state.View) error {
	records, err := v.Rules()
	if err != nil {
		return err
	}
	slices.SortStableFunc(records, func(a, b *storepb.Rule) int { return int(a.Position) - int(b.Position) })
	var rules []filter.Rule
	var bad error
	for _, r := range records {
		rule := filterRule(r)
		if r.Disabled {
			continue
		}
		if _, err := filter.Compile([]filter.Rule{rule}); err != nil {
			bad = fmt.Errorf("rule %s is ignored: %w", r.Id, err)
			continue
		}
		rules = append(rules, rule)
	}
	set, err := filter.Compile(rules)
	if err != nil {
		return err
	}
	aliases, err := v.AliasDomains()
	if err != nil {
		return err
	}
	c.rules.Store(set.WithAliasDomains(aliases))
	return bad
}

func filterRule(r *storepb.Rule) filter.Rule {
	return filter.Rule{ID: r.Id, Action: r.Action, Field: r.Field, Header: r.Header, Pattern: r.Pattern, Direction: r.Direction, Note: r.Note, Reply: r.Reply,
		Legacy: r.Legacy}
}

// policy returns a chain of the policy rules alone.
func (c *filters) policy() filter.Chain {
	if set := c.rules.Load(); set != nil {
		return filter.Chain{set}
	}
	return nil
}

// chain returns all filters. The policy rules come first, because they can exempt a message from
// most of the others, which run in parallel.
func (c *filters) chain() filter.Chain {
	chain := append(filter.Chain{c.auth.scrubber()}, c.policy()...)
	var others filter.Beside
	if c.attachments.NeedsContent(filter.In) { // else it would only cost a goroutine
		others = append(others, &c.attachments)
	}
	if o := c.auth.checker(); o != nil {
		others = append(others, o)
	}
	for _, g := range c.scanners.all() {
		others = append(others, g)
	}
	return append(chain, c.spam.around(others))
}

// mandatory returns the filters that still apply to a message that a rule allowed.
func (c *filters) mandatory(allowed filter.Verdict) filter.Beside {
	var list filter.Beside
	if !allowed.SkipAttachments {
		list = append(list, &c.attachments)
	}
	for _, g := range c.scanners.all() {
		if g.kind.mandatory {
			list = append(list, g)
		}
	}
	return list
}

// scan runs the filters, but not the outbound limits.
func (c *filters) scan(ctx context.Context, m *filter.Message) (filter.Verdict, error) {
	if len(c.scanners.all()) > 0 {
		m.ReverseName = c.auth.clientName(ctx, m) // only external scanners need it
	}
	m.Authenticate = func(ctx context.Context) (filter.Authentication, error) { return c.auth.authenticate(ctx, m) }
	v, err := c.chain().Check(ctx, m)
	if err == nil && v.Final {
		return filter.Allowed(ctx, m, v, c.mandatory(v), c.auth.checker())
	}
	return v, err
}

// predict is decide without counting. It fails only if nothing but a missing scan holds the message up.
func (c *filters) predict(ctx context.Context, m *filter.Message) (filter.Verdict, error) {
	v, err := c.scan(ctx, m)
	switch {
	case c.outbound.IsBlocked(store.AccountID(m.Account)):
		v.Action = max(v.Action, filter.Hold)
	case v.Action == filter.Hold && v.Unchecked && len(v.Rules) == 0:
		return v, filter.ErrUndecided
	case v.Action < filter.Junk:
		return v, err
	}
	return v, nil
}

// decide returns the final verdict on a message.
func (c *filters) decide(ctx context.Context, m *filter.Message) (filter.Verdict, error) {
	v, err := c.scan(ctx, m)
	if err != nil {
		return v, err
	}
	return c.outbound.Judge(ctx, m, v)
}
