package mailflow

import (
	"cmp"
	"context"
	"io"
	"net/netip"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
	"github.com/quorumail/quorumail/queue"
	"github.com/quorumail/quorumail/queue/filter"
)

// memberPolicy applies the policy rules to the final recipients of one message.
type memberPolicy struct {
	flow  *Flow
	rules *filter.MemberRules
	// leaving has the rules for outgoing mail, which an incoming message meets at its external members.
	leaving *filter.MemberRules
	names   map[string][]smtp.Address // state.Expansion.Names, by the named address
}

func (f *Flow) hasRecipientRules() bool { return f.filters.rules.Load().StopsRecipients() }

func (f *Flow) newMemberPolicy(ctx context.Context, m *filter.Message) *memberPolicy {
	set, own := f.filters.rules.Load(), *m
	own.Authenticate = func(ctx context.Context) (filter.Authentication, error) { return f.filters.auth.authenticate(ctx, m) }
	p := &memberPolicy{flow: f, rules: set.ForMembers(ctx, own), names: map[string][]smtp.Address{}}
	if own.Direction = filter.Out; m.Direction == filter.In {
		p.leaving = set.ForMembers(ctx, own)
	}
	return p
}

func (p *memberPolicy) check(ctx context.Context, named, member string) (filter.Verdict, error) {
	given := parseAddresses(named)
	if _, known := p.names[named]; !known && given != nil {
		v := p.flow.Replica.View()
		x, _ := v.Expand(given[0].Canonical(), nil) // a remote address has no other names
		v.Close()
		p.names[named] = parseAddresses(x.Names...)
	}
	all := append(parseAddresses(member), p.names[named]...)
	v, err := p.rules.Check(ctx, given, all)
	if err != nil || p.leaving == nil || v.Final || v.Action == filter.Reject || p.flow.local(smtp.DomainOf(member)) {
		return v, err
	}
	if out, err := p.leaving.Check(ctx, given, parseAddresses(member)); err != nil || out.Action > v.Action {
		return out, err
	}
	return v, nil
}

func parseAddresses(texts ...string) (list []smtp.Address) {
	for _, text := range texts {
		if a, err := smtp.ParseAddress(text); err == nil {
			list = append(list, a)
		}
	}
	return list
}

// checkRoutes returns the refusal of a message if the rules block all of its final recipients, or
// defer all. Otherwise it reports whether they stop any.
func (f *Flow) checkRoutes(ctx context.Context, m *filter.Message, routes []smtpd.Route) (refusal *filter.Verdict, perMember bool) {
	if !f.hasRecipientRules() {
		return nil, false
	}
	p := f.newMemberPolicy(ctx, m)
	var first *filter.Verdict
	for _, r := range routes {
		for _, box := range r.Boxes {
			v, err := p.check(ctx, r.Named, box.Address)
			if first = cmp.Or(first, &v); err != nil || v.Action != first.Action || v.Action == filter.Hold {
				return nil, true // after an error, the queue checks again
			}
		}
	}
	if first == nil || first.Action == filter.Accept {
		return nil, false
	}
	return first, false
}

// memberCheck implements rules.Sorter.Members. No client is there to try again, so it holds what a
// rule defers.
func (f *Flow) memberCheck(ctx context.Context, m *filter.Message) queue.MemberCheck {
	if !f.hasRecipientRules() {
		return nil
	}
	p := f.newMemberPolicy(ctx, m)
	return func(named, member string) (queue.Verdict, error) {
		v, err := p.check(ctx, named, member)
		if err != nil || v.Action == filter.Accept {
			return queue.Verdict{}, err
		}
		by := i18n.Stored("userfilter.policy-rule", "policy rule %s", strings.Join(v.Rules, ", "))
		if v.Action == filter.Reject {
			return queue.Verdict{Reject: true, Reason: strings.TrimSuffix(i18n.Stored("userfilter.blocked", "blocked by %s", by)+"; "+v.Reply, "; ")}, nil
		}
		return queue.Verdict{Hold: true, Reason: i18n.Stored("userfilter.held", "held by %s", by)}, nil
	}
}

// queuedMemberCheck implements queue.Config.Members.
func (f *Flow) queuedMemberCheck(ctx context.Context, m *queue.Message) queue.MemberCheck {
	if !f.hasRecipientRules() {
		return nil
	}
	v := f.Replica.View()
	defer v.Close()
	fm := &filter.Message{QueueID: m.QueueId, Helo: m.Helo, Direction: direction(ownMail(m, f.filters.trusted())),
		Open: func() (io.ReadCloser, error) { return m.Open(ctx) }}
	arrival := m.Arrival(v)
	fm.Recipients = parseAddresses(arrival.Origin.GetRecipients()...)
	fm.From, _ = smtp.ParseAddress(arrival.EnvelopeFrom) // or null
	fm.Client, _ = netip.ParseAddr(m.Client)
	return f.memberCheck(ctx, fm)
}
