package mailflow

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/queue/filter"
	"github.com/quorumail/quorumail/queue/filter/origin"
	"github.com/quorumail/quorumail/queue/reports"
	"github.com/quorumail/quorumail/queue/route/dns"
)

// senderAuth checks SPF, DKIM, DMARC and ARC on external mail. It checks nothing before open.
type senderAuth struct {
	hostname string
	names    func() []string // of this site
	lookup   config.Lookup
	split    func() []string // the domains with split delivery, as A-labels
	resolver atomic.Pointer[dns.Client]
	made     atomic.Pointer[origin.Checker]
}

func (o *senderAuth) open(r *dns.Client, reporter *reports.Reporter) {
	o.resolver.Store(r)
	o.made.Store(origin.New(origin.Config{Resolver: r, Hostname: o.hostname, Names: o.names, Forged: o.forged, Observe: reporter.ObserveMessage,
		Forwarders: o.forwarders}))
}

// forwarders returns the domains whose ARC seals are trusted. A domain with split delivery trusts its
// own: mail that the old server passes back comes from an address that SPF does not cover.
func (o *senderAuth) forwarders() []string {
	return slices.Concat(config.ChecksForwarders.From(o.lookup), o.split())
}

// scrubber removes the header fields that only this site may write. It runs before the policy rules,
// because a message that they allow may contain such fields too.
func (o *senderAuth) scrubber() filter.Checker {
	return origin.Scrubber{Names: func() []string { return append(o.names(), o.hostname) }}
}

// forged returns the action for mail that fails its domain's DMARC policy.
func (o *senderAuth) forged() filter.Action {
	switch config.ChecksForged.From(o.lookup) {
	case "reject":
		return filter.Reject
	case "junk":
		return filter.Junk
	}
	return filter.Tag
}

// checker returns nil if sender authentication is off.
func (o *senderAuth) checker() filter.Checker {
	c := o.made.Load()
	if c == nil || config.ChecksForged.From(o.lookup) == "off" {
		return nil
	}
	return c
}

// authenticate proves a sender for a policy rule. It works even if sender authentication is off.
func (o *senderAuth) authenticate(ctx context.Context, m *filter.Message) (filter.Authentication, error) {
	c := o.made.Load()
	if c == nil {
		return filter.Authentication{}, errors.New("the DNS resolver is not ready")
	}
	return c.Authenticate(ctx, m)
}

// reverseNameTimeout bounds the lookup of a client's name, which scanners can do without.
const reverseNameTimeout = 2 * time.Second

// clientName returns the reverse DNS name of an external client, or "".
func (o *senderAuth) clientName(ctx context.Context, m *filter.Message) string {
	r := o.resolver.Load()
	if r == nil || !origin.Stranger(m) {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, reverseNameTimeout)
	defer cancel()
	name, err := origin.ReverseName(ctx, r, m.Client)
	if err != nil {
		return ""
	}
	return name
}
