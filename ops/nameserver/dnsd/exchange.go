package dnsd

import (
	"context"
	"encoding/binary"
	"net/netip"
	"slices"

	"github.com/miekg/dns"

	"github.com/quorumail/quorumail/ops/nameserver/zone"
)

const (
	headerBytes = 12
	// udpBytes is the largest answer by UDP: with its headers it passes every network of IPv6 in one piece.
	udpBytes = 1232
	// maxQueryBytes is far more than a question with its signature and padding needs.
	maxQueryBytes = 2048
)

// exchange is one query with its reply.
type exchange struct {
	client       netip.Addr
	stream       bool // TCP or TLS
	query, reply dns.Msg
	edns         *dns.OPT // of the query
	opt          dns.OPT  // of the reply
	signature    *signature

	recurse  bool     // Config.Recurse has to be asked
	transfer []dns.RR // to be sent in the place of the reply's answer
}

// answer makes the reply to a message, as far as the zones go. It may change raw. False: the message deserves none.
func (s *Server) answer(x *exchange, raw []byte) bool {
	if len(raw) < headerBytes || raw[2]&0x80 != 0 { // to answer an answer would make two servers talk for ever
		return false
	}
	q, r := &x.query, &x.reply
	plain := plausible(raw) && q.Unpack(raw) == nil && len(q.Question) == 1
	r.MsgHdr = dns.MsgHdr{Id: binary.BigEndian.Uint16(raw), Response: true, Opcode: int(raw[2] >> 3 & 0xf), RecursionDesired: raw[2]&1 != 0}
	if plain {
		r.Question, r.CheckingDisabled = q.Question, q.CheckingDisabled
		plain = x.readExtra()
	}
	zones := s.cfg.Zones()
	switch {
	case r.Opcode != dns.OpcodeQuery:
		r.Rcode = dns.RcodeNotImplemented
	case !plain:
		r.Rcode = dns.RcodeFormatError
	case x.edns != nil && x.edns.Version() != 0:
		r.Rcode = dns.RcodeBadVers // RFC 6891 §6.1.3
	case !x.verify(zones, raw):
		r.Rcode = dns.RcodeNotAuth
	default:
		s.lookUp(x, zones)
	}
	return true
}

// plausible looks at the counts before anything is unpacked: one question (RFC 9619), the SOA record of IXFR, EDNS and a signature.
func plausible(raw []byte) bool {
	count := func(at int) uint16 { return binary.BigEndian.Uint16(raw[at:]) }
	return count(4) == 1 && count(6) <= 1 && count(8) <= 1 && count(10) <= 2
}

// readExtra refuses a second OPT record (RFC 6891 §6.1.1), and a signature that is empty or not last (RFC 8945 §5.2).
func (x *exchange) readExtra() bool {
	for i, rr := range x.query.Extra {
		switch rr := rr.(type) {
		case *dns.OPT:
			if x.edns != nil || rr.Hdr.Name != "." {
				return false
			}
			x.edns = rr
		case *dns.TSIG:
			if i != len(x.query.Extra)-1 || rr.Algorithm == "" {
				return false
			}
		}
	}
	return true
}

func (s *Server) lookUp(x *exchange, zones zone.Set) {
	q, r := x.query.Question[0], &x.reply
	switch {
	case q.Qclass != dns.ClassINET && q.Qclass != dns.ClassANY:
		r.Rcode = dns.RcodeRefused
	case q.Qtype == dns.TypeAXFR || q.Qtype == dns.TypeIXFR:
		x.beginTransfer(zones)
	case q.Qtype == dns.TypeOPT || q.Qtype >= 128 && q.Qtype < dns.TypeANY:
		r.Rcode = dns.RcodeNotImplemented
	default:
		whole := zones.Answer(r, q.Name, q.Qtype, x.edns != nil && x.edns.Do())
		r.RecursionAvailable = s.cfg.Recurse != nil && s.cfg.MayRecurse != nil && s.cfg.MayRecurse(x.client)
		x.recurse = !whole && r.RecursionDesired && r.RecursionAvailable
	}
}

func (s *Server) recurse(ctx context.Context, x *exchange) {
	ctx, cancel := context.WithTimeout(ctx, recurseTime)
	defer cancel()
	m := s.cfg.Recurse(ctx, x.client, &x.query)
	if m == nil {
		return
	}
	r := &x.reply
	r.Rcode, r.AuthenticatedData, r.Authoritative, r.Answer, r.Ns = m.Rcode, m.AuthenticatedData, false, m.Answer, m.Ns
	r.Extra = slices.DeleteFunc(slices.Clone(m.Extra), func(rr dns.RR) bool {
		return rr.Header().Rrtype == dns.TypeOPT || rr.Header().Rrtype == dns.TypeTSIG
	})
}

// room is how large the reply may be (RFC 6891 §6.2.5).
func (x *exchange) room() int {
	switch {
	case x.stream:
		return dns.MaxMsgSize
	case x.edns == nil:
		return dns.MinMsgSize
	}
	return min(max(int(x.edns.UDPSize()), dns.MinMsgSize), udpBytes)
}

// pack is the reply on the wire, in buf if that is large enough. Of one that is too large, first the additional records go, unless they are
// the glue of a referral (RFC 2181 §9, RFC 9471 §3.1), and then all.
func (s *Server) pack(x *exchange, buf []byte) []byte {
	r := &x.reply
	wire, err := x.wire(buf)
	if err == nil && len(wire) > x.room() && len(r.Answer) > 0 && len(r.Extra) > 0 {
		r.Extra = nil
		wire, err = x.wire(buf)
	}
	if err != nil {
		s.cfg.Logger.Debug("failed to encode a DNS response", "pkg", "dnsd", "err", err)
		r.Rcode = dns.RcodeServerFailure
	}
	if err != nil || len(wire) > x.room() {
		x.empty(err == nil)
		wire, _ = x.wire(buf) // nothing is sent if even the question cannot be packed
	}
	s.cfg.Metrics.count(r.Rcode)
	return wire
}

// empty leaves only the question, so that the reply is no larger than the query.
func (x *exchange) empty(truncated bool) {
	x.reply.Answer, x.reply.Ns, x.reply.Extra, x.reply.Truncated = nil, nil, nil, truncated
}

func (x *exchange) wire(buf []byte) ([]byte, error) {
	m := x.reply
	m.Compress = true
	if x.edns != nil {
		x.opt.Hdr = dns.RR_Header{Name: ".", Rrtype: dns.TypeOPT, Class: udpBytes}
		x.opt.SetDo(x.edns.Do())
		m.Extra = append(m.Extra, &x.opt)
	}
	if x.signature != nil {
		return x.signature.sign(m)
	}
	return m.PackBuffer(buf)
}
