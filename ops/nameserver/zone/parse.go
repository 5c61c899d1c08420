package zone

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/miekg/dns"
)

const (
	// DefaultTTL is that of a record that names none, in seconds.
	DefaultTTL = 300
	// MaxTTL bounds all TTLs: a key is replaced in steps that outlast what resolvers remember.
	MaxTTL = 2 * 24 * 3600
	// MaxRecords bounds a zone file.
	MaxRecords = 20_000
)

// ParseType reads the name of a type of records.
func ParseType(text string) (uint16, error) {
	upper := strings.ToUpper(text)
	kind, known := dns.StringToType[upper]
	if !known {
		if _, err := fmt.Sscanf(upper, "TYPE%d", &kind); err != nil {
			return 0, fmt.Errorf("unknown record type %.40q: use A, AAAA, CNAME, MX, TXT, SRV, CAA, NS, PTR or another standard type", text)
		}
	}
	return kind, nil
}

// ParseRecord reads one record as it is typed into a form: all names are whole, and a text needs no quotes.
func ParseRecord(name string, kind uint16, value string, ttl uint32) (dns.RR, error) {
	value = strings.TrimSpace(value)
	if strings.ContainsAny(value, "\r\n") {
		return nil, errors.New("the value of a record must be a single line")
	}
	if kind == dns.TypeTXT && value != "" {
		var err error
		if value, err = quoted(value); err != nil {
			return nil, err
		}
	}
	rr, err := dns.NewRR(fmt.Sprintf(". %d IN %s %s", ttl, dns.Type(kind), value))
	if err == nil && rr != nil {
		rr.Header().Name = name
		return normal(rr)
	}
	why, _, _ := strings.Cut(strings.TrimPrefix(fmt.Sprint(err), "dns: "), " at line: ")
	return nil, fmt.Errorf("%.100q is not a valid %s record value (%.200s)%s", value, dns.Type(kind), why, example(kind))
}

func example(kind uint16) string {
	text := map[uint16]string{dns.TypeA: "192.0.2.1", dns.TypeAAAA: "2001:db8::1", dns.TypeMX: "10 mail.example.org", dns.TypeCNAME: "www.example.org",
		dns.TypeSRV: "0 1 5060 sip.example.org", dns.TypeCAA: `0 issue "ca.example"`, dns.TypeNS: "ns.example.org", dns.TypePTR: "mail.example.org"}[kind]
	if text == "" {
		return ""
	}
	return "; example: " + text
}

// quoted is a text as a zone file has it, which it may be already.
func quoted(text string) (string, error) {
	inner := strings.Trim(text, "() \t")
	switch {
	case strings.HasPrefix(text, "“") || strings.HasPrefix(text, "„"):
		return "", errors.New(`the text is in curly quotes: use straight quotes (") or no quotes`)
	case !strings.HasPrefix(inner, `"`):
		return quote(text), nil
	case !strings.HasSuffix(inner, `"`): // what follows a semicolon would be dropped as a comment
		return "", errors.New("only part of the text is quoted: quote all of it, or none")
	}
	return text, nil
}

// quote cuts a text into the strings of 255 bytes that a record can hold.
func quote(text string) string {
	var parts []string
	for part := range slices.Chunk([]byte(text), 255) {
		parts = append(parts, `"`+strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(string(part))+`"`)
	}
	return strings.Join(parts, " ")
}

// ParseFile reads a zone file (RFC 1035 §5). $INCLUDE is refused.
func ParseFile(origin, text string) (records []dns.RR, err error) {
	text = strings.ReplaceAll(text, "\u00a0", " ") // as it is copied from a provider's page
	p := dns.NewZoneParser(strings.NewReader(text+"\n"), origin, "")
	p.SetDefaultTTL(DefaultTTL)
	for rr, ok := p.Next(); ok; rr, ok = p.Next() {
		if len(records) == MaxRecords {
			return nil, fmt.Errorf("the file has more than %d records", MaxRecords)
		}
		if rr, err = normal(rr); err != nil {
			return nil, err
		}
		for _, name := range []string{rr.Header().Name, Target(rr)} {
			if Within(name, origin+origin) && !Automatic(origin, rr) {
				return nil, fmt.Errorf("%s has no trailing dot, so it would mean %s", strings.TrimSuffix(name, "."+origin), name)
			}
		}
		records = append(records, rr)
	}
	if err := p.Err(); err != nil {
		return nil, errors.New(strings.TrimPrefix(err.Error(), "dns: "))
	}
	return records, nil
}

// normal is the record as it comes back from the wire and from its own text, so that what is stored can be served, and equal records compare equal.
func normal(rr dns.RR) (dns.RR, error) {
	h := rr.Header()
	fail := func(why any) (dns.RR, error) {
		return nil, fmt.Errorf("the %s record of %.255s: %v", dns.Type(h.Rrtype), h.Name, why)
	}
	for _, name := range []*string{&h.Name, target(rr)} {
		if name == nil {
			continue
		}
		if *name == "" {
			return fail("the value is missing" + example(h.Rrtype))
		}
		parsed, err := ParseName(*name)
		if err != nil {
			return fail(err)
		}
		*name = parsed
	}
	wire := make([]byte, dns.Len(rr)+1)
	n, err := dns.PackRR(rr, wire, 0, nil, false)
	if err != nil {
		return fail(err)
	}
	back, _, err := dns.UnpackRR(wire[:n], 0)
	if err != nil {
		return fail(err)
	}
	if back.Header().Rdlength == 0 {
		return fail("the value is missing" + example(h.Rrtype))
	}
	if again, err := dns.NewRR(back.String()); err != nil || again == nil || again.String() != back.String() {
		return fail("the value is incomplete or not allowed in a zone")
	}
	return back, nil
}

// Target is the name of a host that a record leads to; "": it has none.
func Target(rr dns.RR) string {
	if name := target(rr); name != nil {
		return *name
	}
	return ""
}

func target(rr dns.RR) *string {
	switch rr := rr.(type) {
	case *dns.CNAME:
		return &rr.Target
	case *dns.MX:
		return &rr.Mx
	case *dns.NS:
		return &rr.Ns
	case *dns.SRV:
		return &rr.Target
	case *dns.PTR:
		return &rr.Ptr
	}
	return nil
}

// Value is a record's data as a zone file has it.
func Value(rr dns.RR) string { return strings.SplitN(rr.String(), "\t", 5)[4] }

// Address is the A or AAAA record of an address.
func Address(name string, a netip.Addr, ttl uint32) dns.RR {
	if a.Is4() {
		return &dns.A{Hdr: Header(name, dns.TypeA, ttl), A: a.AsSlice()}
	}
	return &dns.AAAA{Hdr: Header(name, dns.TypeAAAA, ttl), AAAA: a.AsSlice()}
}
