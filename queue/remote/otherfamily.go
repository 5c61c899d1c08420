package remote

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/lazy"
)

// retryOtherFamily offers the message again, over the other IP version, to the recipients that a
// server refused because of our IP address. The two addresses of a node have separate reverse DNS,
// SPF entries and reputations. The server has refused the message, so no duplicate can result.
func (d *delivery) retryOtherFamily(ctx context.Context) {
	refusedOver := map[bool][]int{} // by "is IPv4"
	for i, r := range d.results {
		if r.refusesOurAddress() {
			refusedOver[is4(r.Addr)] = append(refusedOver[is4(r.Addr)], i)
		}
	}
	hosts := d.route.Hosts
	for _, four := range []bool{true, false} {
		if other := withoutFamily(hosts, four); len(refusedOver[four]) > 0 && len(other) > 0 {
			d.retryAt(ctx, other, refusedOver[four])
		}
	}
}

func is4(a netip.AddrPort) bool { return a.Addr().Unmap().Is4() }

func withoutFamily(hosts []Host, four bool) (left []Host) {
	for _, h := range hosts {
		h.Addrs = slices.DeleteFunc(slices.Clone(h.Addrs), func(a netip.AddrPort) bool { return is4(a) == four })
		if len(h.Addrs) > 0 {
			left = append(left, h)
		}
	}
	return left
}

// retryAt runs the delivery again for some recipients that already have a result.
func (d *delivery) retryAt(ctx context.Context, hosts []Host, batch []int) {
	first := slices.Clone(d.results)
	for _, i := range batch {
		d.results[i] = Result{}
	}
	d.route.Hosts, d.tried, d.lost, d.retrying = hosts, 0, nil, true
	clear(d.unfit)
	d.run(ctx)
	d.giveUp(ctx)
	unroutable := len(d.lost) > 0 && !slices.ContainsFunc(d.lost, func(f hostFailure) bool { return !f.noWay })
	for _, i := range batch {
		d.results[i] = combine(first[i], d.results[i], unroutable)
	}
}

// combine chooses between a refusal of our address and the result over the other IP version. The
// message bounces only if neither may succeed later. unroutable means that this node cannot use the
// other version at all.
func combine(first, second Result, unroutable bool) Result {
	switch {
	case second.Status == Delivered: // the trace should show that one address is refused
		second.Text = shown(fmt.Sprintf("%s (%s had replied: %d %s %s)", second.Text, first.Addr.Addr(), first.Code, first.Enhanced, first.Text), maxText)
		return second
	case second.Unknown:
		return second
	case second.Unreachable && unroutable:
		return first
	case second.Status == Deferred && first.Status == Failed:
		if second.Local { // the refusal is what the administrator can act on
			second.Text = shown(first.Text+"; "+second.Text, maxText)
		}
		second.Unreachable = false // the destination has answered
		return second
	case second.Unreachable, second.Local, second.refusesOurAddress():
		return first
	}
	return second
}

// addressCodes are the enhanced status codes, without their class, that concern the client's IP
// address. RFC 7372 defines X.7.23 (SPF), X.7.25 (reverse DNS) and X.7.26 (several checks). Gmail
// uses X.7.27 for SPF and X.7.28 for the sending rate. Microsoft uses X.7.511, X.7.606 to X.7.649
// and X.7.708 for banned addresses, and X.7.1 with a text.
var addressCodes = lazy.Regexp(`^[45]\.7\.(23|25|26|27|28|511|6[0-4][0-9]|708)$`)

// addressWords are what servers without such a code write.
var addressWords = lazy.Regexp(`\b(ip|ipv4|ipv6|ptr|rdns|fcrdns|spf|dnsbl|rbl|spamhaus|spamcop|client host)\b|` +
	`reverse (dns|host|lookup|name)|(block|black|deny)[ -]?list|blocked using|find your hostname`)

// refusesOurAddress reports whether a result is a server's refusal of our IP address, and not of
// the recipient or the content. A false positive costs one more refused transaction.
func (r Result) refusesOurAddress() bool {
	if r.Status == Delivered || r.Local || r.Code < 400 || !r.Addr.IsValid() || r.Unreachable {
		return false // with Unreachable, the addresses of both families have been tried
	}
	if aboutMailbox := r.Enhanced[1:] == ".1.1" || r.Enhanced[1:4] == ".2."; aboutMailbox {
		return false
	}
	return addressCodes().MatchString(r.Enhanced) || addressWords().MatchString(strings.ToLower(r.Text))
}
