package node

import (
	"context"
	"crypto/tls"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
	"github.com/quorumail/quorumail/queue/filter"
	"github.com/quorumail/quorumail/queue/outbound"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// checks judge mail by the site's rules, while a client sends it (smtpd.Checks) or later, from the queue "in" (queue.Judge).
type checks struct {
	trusted     func() []netip.Prefix // networks whose mail is that of this site
	rules       atomic.Pointer[filter.RuleSet]
	outbound    *outbound.Limiter
	scanners    *scanners
	attachments filter.Attachments
	origin      *origins
	spam        *spamFilter
}

// read takes the site's rules from the state. A rule that this program cannot compile, because another version accepted it, is left out, and the others hold.
func (c *checks) read(v *state.View) error {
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
			bad = fmt.Errorf("rule %s does not count: %w", r.Id, err)
			continue
		}
		rules = append(rules, rule)
	}
	set, err := filter.Compile(rules)
	if err != nil {
		return err
	}
	c.rules.Store(set)
	return bad
}

func filterRule(r *storepb.Rule) filter.Rule {
	return filter.Rule{ID: r.Id, Action: r.Action, Field: r.Field, Header: r.Header, Pattern: r.Pattern, Direction: r.Direction, Note: r.Note, Reply: r.Reply}
}

// policy is the site's rules alone.
func (c *checks) policy() filter.Chain {
	if set := c.rules.Load(); set != nil {
		return filter.Chain{set}
	}
	return nil
}

// chain is everything that judges: the site's rules first, for they may exempt a message from most questions, and the others side by side.
func (c *checks) chain() filter.Chain {
	chain := append(filter.Chain{c.origin.scrubber()}, c.policy()...)
	others := filter.Beside{&c.attachments}
	if o := c.origin.checker(); o != nil {
		others = append(others, o)
	}
	for _, g := range c.scanners.all() {
		others = append(others, g)
	}
	return append(chain, c.spam.around(others))
}

// try tests what the new value of a setting names (directory.Config.Try).
func (c *checks) try(ctx context.Context, name, value string) error {
	if err := c.spam.try(ctx, name, value); err != nil {
		return err
	}
	return c.scanners.try(ctx, name, value)
}

func direction(submitted bool) filter.Direction {
	if submitted {
		return filter.Out
	}
	return filter.In
}

// NeedsContent implements smtpd.Checks.
func (c *checks) NeedsContent(submitted bool) bool {
	return c.chain().NeedsContent(direction(submitted))
}

// Check implements smtpd.Checks.
func (c *checks) Check(ctx context.Context, m *smtpd.CheckedMessage) (smtpd.Verdict, error) {
	fm := &filter.Message{QueueID: m.QueueID, Client: m.Client, Helo: m.Helo, From: m.From, Recipients: m.Recipients,
		Account: uint64(m.Account), Login: m.Login, Direction: direction(m.Submitted), Open: m.Open}
	if m.TLS != nil {
		fm.TLS, fm.Cipher = strings.ReplaceAll(tls.VersionName(m.TLS.Version), "TLS ", "TLSv"), tls.CipherSuiteName(m.TLS.CipherSuite)
	}
	v, err := c.decide(ctx, fm)
	if err != nil {
		return smtpd.Verdict{}, err
	}
	return smtpd.Verdict{Action: smtpdActions[v.Action], Headers: v.Headers, Changes: v.Changes, Reply: v.Reply, Rules: v.Rules, Notes: v.Notes,
		Junk: v.Junk, Unchecked: v.Unchecked}, nil
}

// judge asks all checks. Those of other programs are told the client's name.
func (c *checks) judge(ctx context.Context, m *filter.Message) (filter.Verdict, error) {
	if len(c.scanners.all()) > 0 {
		m.ReverseName = c.origin.clientName(ctx, m)
	}
	return c.chain().Check(ctx, m)
}

var smtpdActions = map[filter.Action]smtpd.Action{filter.Accept: smtpd.Accept, filter.Tag: smtpd.Tag, filter.Junk: smtpd.Junk, filter.Tempfail: smtpd.Tempfail,
	filter.Hold: smtpd.Hold, filter.Quarantine: smtpd.Quarantine, filter.Reject: smtpd.Reject}
