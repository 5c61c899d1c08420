package zone

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/miekg/dns"
)

// maxSetBytes bounds the records of one name and type, so that they fit into a message with their signatures.
const maxSetBytes = 16 << 10

// Automatic tells the records that a server makes itself, and that are never taken from people.
func Automatic(origin string, rr dns.RR) bool {
	h := rr.Header()
	return h.Rrtype == dns.TypeNS && h.Name == origin || slices.Contains([]uint16{dns.TypeSOA, dns.TypeRRSIG, dns.TypeNSEC, dns.TypeNSEC3, dns.TypeNSEC3PARAM,
		dns.TypeDNSKEY, dns.TypeCDS, dns.TypeCDNSKEY, dns.TypeZONEMD}, h.Rrtype)
}

// Check refuses records that cannot stand in a zone, each for itself or together.
func Check(origin string, records []dns.RR) error {
	sizes := map[string]map[uint16]int{}
	for _, rr := range records {
		h := rr.Header()
		if err := checkAlone(origin, rr); err != nil {
			return fmt.Errorf("the %s record of %s: %w", dns.Type(h.Rrtype), h.Name, err)
		}
		if sizes[h.Name] == nil {
			sizes[h.Name] = map[uint16]int{}
		}
		sizes[h.Name][h.Rrtype] += dns.Len(rr)
	}
	for _, rr := range records {
		if err := checkAmong(rr, sizes); err != nil {
			return fmt.Errorf("the %s record of %s: %w", dns.Type(rr.Header().Rrtype), rr.Header().Name, err)
		}
	}
	return nil
}

func checkAlone(origin string, rr dns.RR) error {
	h := rr.Header()
	wildcard := strings.HasPrefix(h.Name, "*.")
	switch {
	case !Within(h.Name, origin):
		return fmt.Errorf("the name is not in the zone %s", origin)
	case h.Class != dns.ClassINET:
		return errors.New("only class IN is supported")
	case strings.Contains(strings.TrimPrefix(h.Name, "*."), "*"):
		return errors.New("* is allowed only as the entire first label of a name")
	case strings.ContainsAny(h.Name, "@$"):
		return errors.New("a name cannot contain @ or $: use the full name, such as www." + origin)
	case h.Ttl > MaxTTL:
		return fmt.Errorf("the TTL exceeds %d seconds", MaxTTL)
	case h.Rrtype == dns.TypeNS && h.Name == origin:
		return fmt.Errorf("set the zone's own name servers with: quorumail dns zone set %s --name-servers NAMES", strings.TrimSuffix(origin, "."))
	case Automatic(origin, rr):
		return errors.New("records of this type are generated automatically")
	case h.Rrtype == dns.TypeDNAME || h.Rrtype == dns.TypeOPT || h.Rrtype == 0 || h.Rrtype >= 128 && h.Rrtype <= 255:
		return errors.New("this record type is not supported")
	case h.Rrtype == dns.TypeCNAME && h.Name == origin:
		return errors.New("the zone apex cannot be a CNAME: use A and AAAA records")
	case wildcard && (h.Rrtype == dns.TypeNS || h.Rrtype == dns.TypeDS):
		return errors.New("a wildcard cannot be delegated") // RFC 4592 §4.2
	}
	if host := target(rr); host != nil {
		if _, err := netip.ParseAddr(strings.TrimSuffix(strings.TrimSuffix(*host, origin), ".")); err == nil && !IsReverse(*host) {
			return errors.New("the target must be a hostname, not an IP address")
		}
		if strings.Contains(*host, ":") {
			return errors.New("the target must be a hostname without http:// or a port")
		}
		if dns.CountLabel(*host) == 1 && *host != origin && h.Rrtype != dns.TypePTR {
			return fmt.Errorf("the target must be a fully qualified name, such as %s%s", *host, strings.TrimSuffix(origin, "."))
		}
	}
	return nil
}

// checkAmong is given the bytes of all sets, by name and type.
func checkAmong(rr dns.RR, sizes map[string]map[uint16]int) error {
	h := rr.Header()
	own, host := sizes[h.Name], target(rr)
	switch {
	case own[h.Rrtype] > maxSetBytes:
		return fmt.Errorf("the records of one name and type exceed %d bytes", maxSetBytes)
	case h.Rrtype == dns.TypeCNAME && (len(own) > 1 || own[dns.TypeCNAME] != dns.Len(rr)):
		return errors.New("a CNAME must be the only record of its name") // RFC 2181 §10.1
	case h.Rrtype == dns.TypeCNAME && *host == h.Name:
		return errors.New("the CNAME points to itself")
	case h.Rrtype == dns.TypeDS && own[dns.TypeNS] == 0:
		return errors.New("a DS record requires NS records of the same name; this zone's own DS record belongs in the parent zone")
	case own[dns.TypeNS] > 0 && !slices.Contains([]uint16{dns.TypeNS, dns.TypeDS, dns.TypeA, dns.TypeAAAA}, h.Rrtype):
		return errors.New("the name is delegated to other servers by NS records")
	case h.Rrtype == dns.TypeNS && Within(*host, h.Name) && sizes[*host][dns.TypeA]+sizes[*host][dns.TypeAAAA] == 0:
		return fmt.Errorf("name server %s needs a glue record (A or AAAA) in this zone", *host)
	}
	return nil
}
