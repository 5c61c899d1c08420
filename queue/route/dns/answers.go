package dns

import (
	"context"
	"encoding/hex"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	miekg "github.com/miekg/dns"
)

// maxAliases bounds a chain of CNAME records. Those that real domains have are of two or three.
const maxAliases = 8

// result is what is known of a question after all aliases.
type result struct {
	records   []miekg.RR // of the kind asked for, at name
	name      string     // the end of the chain of aliases, as [fqdn] gives it
	authentic bool
	absent    error // ErrNoDomain or ErrNoRecords: that there are no records is the answer
	ttl       time.Duration
	sizeBytes int  // of the messages it came in
	forwarded bool // a part of it came from a server, and not from the site's zones

	// What is passed on to the clients of [Client.Relay]: the whole chain with its signatures, and what proves an absence.
	answer, authority []miekg.RR
}

// ask follows a question from alias to alias (RFC 1034 §5.2.2). Most servers give the whole chain in one answer; of one that does not, the
// end is asked for again. The error wraps [ErrTemporary].
func (d *Client) ask(ctx context.Context, q question) (result, error) {
	r := result{name: q.name, authentic: true, ttl: time.Duration(1<<63 - 1)}
	for aliases := 0; ; {
		q.name = r.name
		m, authentic := d.fromZones(q), true
		own := m != nil
		var err error
		if !own {
			if m, authentic, err = d.exchange(ctx, q); err != nil {
				return result{}, err
			}
		}
		r.authentic, r.forwarded = r.authentic && authentic, r.forwarded || !own
		r.sizeBytes += m.Len()
		r.keepProofs(m)
		// What a server says of a name of ours does not count, and our zones say nothing of other names.
		elsewhere := func(name string) bool { return name != q.name && d.holds(name) != own }
		before := aliases
		if aliases, err = r.follow(m, q.kind, aliases, elsewhere); err != nil {
			return result{}, err
		}
		if !elsewhere(r.name) && r.conclude(m, aliases > before) {
			return r, nil
		}
	}
}

// follow goes along the aliases within an answer and takes the records at their end, unless they lead to a name that is asked for elsewhere.
func (r *result) follow(m *miekg.Msg, kind uint16, aliases int, elsewhere func(name string) bool) (int, error) {
	for !elsewhere(r.name) {
		r.records = r.recordsOf(m, kind)
		if len(r.records) > 0 {
			return aliases, nil
		}
		alias := r.recordsOf(m, miekg.TypeCNAME)
		if len(alias) == 0 {
			return aliases, nil
		}
		target := canonical(alias[0].(*miekg.CNAME).Target)
		if target == "" {
			return aliases, fmt.Errorf("%w: the CNAME record of %s has no target", ErrTemporary, plain(r.name))
		}
		if aliases++; aliases > maxAliases {
			return aliases, fmt.Errorf("%w: more than %d CNAME records in a chain, ending at %s", ErrTemporary, maxAliases, plain(r.name))
		}
		r.name = target
	}
	return aliases, nil
}

// keepProofs keeps what a client that validates needs besides the chain: the DNAME behind an alias, and why a name or a closer one does not exist.
func (r *result) keepProofs(m *miekg.Msg) {
	for _, rr := range m.Answer {
		if covered(rr) == miekg.TypeDNAME {
			r.answer = append(r.answer, rr)
		}
	}
	for _, rr := range m.Ns {
		if kind := covered(rr); kind == miekg.TypeNSEC || kind == miekg.TypeNSEC3 {
			r.authority = append(r.authority, rr)
		}
	}
}

// covered is the kind of a record, and for a signature that of what it signs.
func covered(rr miekg.RR) uint16 {
	if signature, ok := rr.(*miekg.RRSIG); ok {
		return signature.TypeCovered
	}
	return rr.Header().Rrtype
}

// recordsOf finds the records of a kind at the end of the chain as it is now. An answer lives as long as the first of its parts to expire.
func (r *result) recordsOf(m *miekg.Msg, kind uint16) []miekg.RR {
	var found []miekg.RR
	for _, rr := range m.Answer {
		h := rr.Header()
		if h.Rrtype != kind && covered(rr) != kind || h.Class != miekg.ClassINET || canonical(h.Name) != r.name {
			continue
		}
		if kind != miekg.TypeDNAME { // which keepProofs has
			r.answer = append(r.answer, rr)
		}
		if h.Rrtype == kind {
			found = append(found, rr)
			r.ttl = min(r.ttl, lifetime(h.Ttl))
		}
	}
	return found
}

// conclude says whether the answer is complete, and what it means if it has no records.
func (r *result) conclude(m *miekg.Msg, moved bool) bool {
	switch {
	case len(r.records) > 0:
		return true
	case m.Rcode == miekg.RcodeNameError: // RFC 2308 §2.1: it is about the last name of the chain
		r.absent = ErrNoDomain
	case moved && !hasSOA(m):
		return false // the server told of an alias only
	default:
		r.absent = ErrNoRecords
	}
	r.ttl = min(r.ttl, negativeTTL(m))
	for _, rr := range m.Ns {
		if covered(rr) == miekg.TypeSOA {
			r.authority = append(r.authority, rr)
		}
	}
	return true
}

func hasSOA(m *miekg.Msg) bool { return has(m.Ns, miekg.TypeSOA) }

func has(records []miekg.RR, kind uint16) bool {
	return slices.ContainsFunc(records, func(rr miekg.RR) bool { return rr.Header().Rrtype == kind })
}

func toMX(rr miekg.RR) (MX, bool) {
	mx, ok := rr.(*miekg.MX)
	if !ok || mx.Mx == "" { // without data, not a null MX
		return MX{}, false
	}
	return MX{Preference: mx.Preference, Host: plain(canonical(mx.Mx))}, true
}

func toAddr(rr miekg.RR) (netip.Addr, bool) {
	switch rr := rr.(type) {
	case *miekg.A:
		addr, ok := netip.AddrFromSlice(rr.A)
		return addr.Unmap(), ok
	case *miekg.AAAA:
		addr, ok := netip.AddrFromSlice(rr.AAAA)
		return addr.Unmap(), ok
	}
	return netip.Addr{}, false
}

func toText(rr miekg.RR) (string, bool) {
	txt, ok := rr.(*miekg.TXT)
	if !ok {
		return "", false
	}
	var text strings.Builder
	for _, s := range txt.Txt {
		text.WriteString(unescape(s))
	}
	return text.String(), true
}

func toSRV(rr miekg.RR) (SRV, bool) {
	srv, ok := rr.(*miekg.SRV)
	if !ok {
		return SRV{}, false
	}
	return SRV{Priority: srv.Priority, Weight: srv.Weight, Port: srv.Port, Host: plain(canonical(srv.Target))}, true
}

func toTLSA(rr miekg.RR) (TLSA, bool) {
	tlsa, ok := rr.(*miekg.TLSA)
	if !ok {
		return TLSA{}, false
	}
	data, err := hex.DecodeString(tlsa.Certificate)
	return TLSA{Usage: tlsa.Usage, Selector: tlsa.Selector, Matching: tlsa.MatchingType, Data: data}, err == nil
}

func toName(rr miekg.RR) (string, bool) {
	ptr, ok := rr.(*miekg.PTR)
	if !ok || ptr.Ptr == "" {
		return "", false
	}
	return plain(canonical(ptr.Ptr)), true
}
