package filter

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
)

// Authentication says which of a message's sender addresses are proven.
type Authentication struct {
	// From reports that the From field has exactly one domain, and that SPF or DKIM passed for a
	// domain that is aligned with it.
	From bool
	// Sender reports that the domain of the envelope sender is proven too.
	Sender bool
}

// allows reports whether the rule ends the evaluation of rules.
func (c *compiled) allows() bool { return c.Action == Allow || c.Action == AllowAttachments }

func (c *compiled) looksAt(field string) bool {
	return slices.ContainsFunc(c.conditions, func(x *condition) bool { return x.Field == field })
}

// checkExemption makes sure that an AllowAttachments rule names a sender. Anybody can authenticate
// a domain of their own.
func checkExemption(c *compiled) error {
	if c.Action != AllowAttachments {
		return nil
	}
	if !c.in {
		return i18n.Errorf(nil, "policyrule.exemption-direction", "allow-attachments applies only to incoming mail")
	}
	c.out = false
	if !slices.ContainsFunc(c.conditions, (*condition).namesDomain) {
		return i18n.Errorf(nil, "policyrule.exemption-sender",
			"allow-attachments needs a from or sender condition that names a domain, such as example.org or *.example.org")
	}
	return nil
}

// namesDomain reports whether the condition limits the sender to a domain or its subdomains.
func (c *condition) namesDomain() bool {
	if c.Field != FieldFrom && c.Field != FieldSender {
		return false
	}
	pattern := strings.TrimSpace(c.Pattern)
	domain := strings.TrimPrefix(pattern[strings.LastIndexByte(pattern, '@')+1:], "*.")
	return strings.Contains(domain, ".") && !strings.ContainsAny(domain, "*?")
}

// authenticate undoes the match of each AllowAttachments rule whose sender is not proven, so that
// forged mail gains nothing from the rule.
func (l *look) authenticate(ctx context.Context) error {
	var proven *Authentication
	for i, c := range l.set.rules {
		switch {
		case l.left[i] > 0 || !c.allows():
			continue
		case c.Action == Allow:
			return nil
		case proven != nil:
		case l.m.Authenticate == nil:
			proven = &Authentication{From: l.explain, Sender: l.explain}
		default:
			a, err := l.m.Authenticate(ctx)
			if err != nil {
				return fmt.Errorf("authenticate the sender for rule %s: %w", c.ID, err)
			}
			proven = &a
		}
		if proven.From && (proven.Sender || !c.looksAt(FieldSender)) {
			l.notes = append(l.notes, i18n.Stored("scan.exempt", "attachment check skipped: the sender is authenticated"))
			return nil
		}
		l.left[i]++
		l.notes = append(l.notes, i18n.Stored("scan.not-exempt", "rule %s does not apply: the sender is not authenticated", c.ID))
	}
	return nil
}
