package filter

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/quorumail/quorumail/protocol/smtp"
)

// MemberRules applies the rules on the recipient to the final recipients of one message: those that
// an alias, a group, a mailing list or a +detail leads to. It reads the content at most once, and only
// if a rule names a member. It is for one goroutine.
type MemberRules struct {
	set          *RuleSet
	m            Message
	settled      map[*compiled]bool // the rules that allow or hold, and match m.Recipients
	rest         *look              // at all conditions but those on the recipient; nil until it is needed
	authenticate func() (Authentication, error)
}

// StopsRecipients reports whether a rule that blocks, holds or defers has a condition on the recipient.
func (s *RuleSet) StopsRecipients() bool { return s != nil && s.stopsRecipients }

func (c *compiled) stopsRecipients() bool { return c.action >= Tempfail && c.looksAt(FieldRecipient) }

// ForMembers returns the MemberRules of a message, which must have Authenticate. An allow rule, or the
// release of a hold, for one of its Recipients covers all members. Otherwise somebody who is reached
// through two addresses would get the verdict of whichever is expanded first.
func (s *RuleSet) ForMembers(ctx context.Context, m Message) *MemberRules {
	settled, named := map[*compiled]bool{}, envelopeOf(&m, s.aliases)
	for _, c := range s.rules {
		if (c.allows() || c.action == Hold) && c.looksAt(FieldRecipient) && c.matchesRecipients(named) {
			settled[c] = true
		}
	}
	return &MemberRules{set: s, m: m, settled: settled, authenticate: sync.OnceValues(func() (Authentication, error) { return m.Authenticate(ctx) })}
}

// Check returns the verdict on one final recipient, given by all of its addresses. It leaves out the
// rules that match the named addresses alone: RuleSet.Check has applied them to the whole message,
// and an administrator may have released it since. Errors wrap [ErrUndecided].
func (r *MemberRules) Check(ctx context.Context, named, member []smtp.Address) (v Verdict, _ error) {
	before := envelopeOf(&Message{Recipients: named}, r.set.aliases)
	after := envelopeOf(&Message{Recipients: slices.Concat(named, member)}, r.set.aliases)
	stops := func(c *compiled) bool {
		return c.applies(r.m.Direction) && c.stopsRecipients() && c.matchesRecipients(after) && !c.matchesRecipients(before) && !r.settled[c]
	}
	if !slices.ContainsFunc(r.set.rules, stops) {
		return v, nil
	}
	for i, c := range r.set.rules {
		if v.Final || !stops(c) && !(c.allows() && (r.settled[c] || c.matchesRecipients(after))) {
			continue
		}
		if matches, err := r.matchesRest(ctx, i); err != nil {
			return Verdict{}, fmt.Errorf("apply policy rules to the recipients of message %s: %w: %w", r.m.QueueID, ErrUndecided, err)
		} else if matches {
			v.add(c)
		}
	}
	return v, nil
}

func (c *compiled) matchesRecipients(e *envelope) bool {
	for _, x := range c.conditions {
		if x.Field == FieldRecipient {
			if _, ok := x.match(e); !ok {
				return false
			}
		}
	}
	return true
}

// matchesRest reports whether the message meets a rule's conditions on other things than the recipient.
func (r *MemberRules) matchesRest(ctx context.Context, rule int) (bool, error) {
	if r.rest == nil {
		// The look would authenticate only for the first rule that allows, which may be about another member.
		r.m.Authenticate = func(context.Context) (Authentication, error) { return Authentication{From: true, Sender: true}, nil }
		l := newLook(r.set, &r.m, false)
		for i, c := range r.set.conditions {
			if c.Field == FieldRecipient && l.wants(i) {
				l.hit(i, "", "")
			}
		}
		l.envelope()
		if err := l.content(ctx); err != nil {
			return false, err
		}
		r.rest = l
	}
	c, matches := r.set.rules[rule], r.rest.left[rule] == 0
	if !matches || c.Action != AllowAttachments {
		return matches, nil
	}
	proven, err := r.authenticate()
	return proven.From && (proven.Sender || !c.looksAt(FieldSender)), err
}
