package dnsd

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/miekg/dns"

	"github.com/quorumail/quorumail/ops/nameserver/zone"
)

const (
	// fudge is how many seconds two clocks may differ (RFC 8945 §10).
	fudge = 300
	// pieceBytes is about the size of one message of a transfer: names can only be compressed within the first 16 KiB.
	pieceBytes = 16 << 10
)

// signature signs the replies to a signed query (RFC 8945 §5.3).
type signature struct {
	query   *dns.TSIG
	secret  string
	trouble uint16 // why the query was refused; 0: it was not
	before  string // the MAC of the query, or of the message that was sent last
	later   bool   // a message was sent
	made    string // the MAC of the message that was signed last
}

// verify is true for a query without a signature, or with the right one of its zone's key.
func (x *exchange) verify(zones zone.Set, raw []byte) bool {
	t := x.query.IsTsig()
	if t == nil {
		return true
	}
	x.signature = &signature{query: t, before: t.MAC, trouble: dns.RcodeBadKey}
	z := zones.Find(strings.ToLower(x.query.Question[0].Name), dns.TypeSOA)
	if z == nil || z.Key == nil || !strings.EqualFold(z.Key.Name, t.Hdr.Name) || !strings.EqualFold(z.Key.Algorithm, t.Algorithm) {
		return false
	}
	x.signature.secret = z.Key.Secret
	switch err := dns.TsigVerify(raw, z.Key.Secret, "", false); {
	case err == nil:
		x.signature.trouble = 0
	case errors.Is(err, dns.ErrTime):
		x.signature.trouble = dns.RcodeBadTime
	default:
		x.signature.trouble = dns.RcodeBadSig
	}
	return x.signature.trouble == 0
}

func (s *signature) sign(m dns.Msg) (wire []byte, err error) {
	now := time.Now().Unix()
	t := m.SetTsig(s.query.Hdr.Name, s.query.Algorithm, fudge, now).IsTsig()
	if t.Error = s.trouble; s.trouble == dns.RcodeBadTime { // RFC 8945 §5.2.3
		t.TimeSigned, t.OtherLen, t.OtherData = s.query.TimeSigned, 6, fmt.Sprintf("%012x", now)
	}
	wire, s.made, err = dns.TsigGenerate(&m, s.secret, s.before, s.later)
	return wire, err
}

// beginTransfer gives a zone only to who has its key.
func (x *exchange) beginTransfer(zones zone.Set) {
	q, r := x.query.Question[0], &x.reply
	z := zones[strings.ToLower(q.Name)]
	var has *dns.SOA
	if len(x.query.Ns) == 1 {
		has, _ = x.query.Ns[0].(*dns.SOA)
	}
	switch {
	case z == nil || x.signature == nil:
		r.Rcode = dns.RcodeRefused
	case z.Edition == nil:
		r.Rcode = dns.RcodeServerFailure
	case q.Qtype == dns.TypeIXFR && has == nil, q.Qtype == dns.TypeAXFR && !x.stream:
		r.Rcode = dns.RcodeFormatError
	case !x.stream:
		r.Authoritative, r.Answer = true, []dns.RR{z.Edition.SOA()} // RFC 1995 §2: this sends the client to TCP
	case q.Qtype == dns.TypeIXFR:
		r.Authoritative, x.transfer = true, z.Since(has.Serial)
	default:
		r.Authoritative, x.transfer = true, z.Whole()
	}
}

func (s *Server) sendTransfer(w io.Writer, x *exchange) error {
	for rest := x.transfer; len(rest) > 0; {
		n := 0
		for size := 0; n < len(rest) && size < pieceBytes; n++ {
			size += dns.Len(rest[n])
		}
		x.reply.Answer, rest = rest[:n], rest[n:]
		wire, err := x.wire(nil)
		if err != nil {
			return err
		}
		if err := writeMessage(w, wire); err != nil {
			return err
		}
		x.signature.before, x.signature.later = x.signature.made, true
	}
	s.cfg.Metrics.transfers.Inc()
	s.cfg.Logger.Info("sent a zone transfer", "pkg", "dnsd", "zone", x.query.Question[0].Name, "remote", x.client, "records", len(x.transfer))
	return nil
}
