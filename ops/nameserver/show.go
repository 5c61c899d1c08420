package nameserver

import (
	"context"
	"slices"
	"time"

	"github.com/miekg/dns"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/nameserver/zone"
	storerecord "github.com/quorumail/quorumail/store/record"
)

// barrierTime is that after which this node's copy has to do for who only reads.
const barrierTime = time.Second

func (s *Service) read(ctx context.Context) (*shelf, error) {
	_ = storerecord.BarrierWithin(ctx, barrierTime, s.cfg.Store) // the zones are served without a majority, too
	return s.current()
}

func (s *Service) lookUp(ctx context.Context, name string) (*stored, error) {
	sh, err := s.read(ctx)
	if err != nil {
		return nil, err
	}
	return sh.zone(name)
}

// List describes all zones.
func (s *Service) List(ctx context.Context, _ admin.Empty) ([]admin.Zone, error) {
	sh, err := s.read(ctx)
	if err != nil {
		return nil, err
	}
	if len(sh.Zones) == 0 {
		return []admin.Zone{}, nil
	}
	out, hosts := []admin.Zone{}, s.site().Hosts
	for _, origin := range sh.origins() {
		z, err := s.describe(sh.Zones[origin], hosts)
		if err != nil {
			return nil, err
		}
		out = append(out, z)
	}
	return out, nil
}

func (s *Service) show(ctx context.Context, r admin.ZoneName) (admin.Zone, error) {
	return s.described(s.lookUp(ctx, r.Zone))
}

func (s *Service) described(z *stored, err error) (admin.Zone, error) {
	if err != nil {
		return admin.Zone{}, err
	}
	return s.describe(z, s.site().Hosts)
}

func (s *Service) describe(z *stored, hosts []Host) (admin.Zone, error) {
	records, err := z.records()
	out := admin.Zone{Zone: plain(z.Origin), Serial: z.Serial, Contact: z.contact(), ClientTTL: z.ClientTTL, DNSSEC: "off", DANE: z.DANE, ParentDS: z.Ring.Parent,
		ByHand: len(z.ByHand), Replaced: z.hidden(records), NameServers: []string{}, Secondaries: s.describeSecondaries(z), Keys: []admin.ZoneKey{}, Parent: []admin.DNSRecord{}, Notes: []string{}}
	for _, k := range z.Ring.Keys {
		key := admin.ZoneKey{Tag: k.Tag(), Role: "zsk", State: k.State, Since: k.Since, DNSKEY: zone.Value(k.DNSKEY(z.Origin))}
		if k.KSK {
			key.Role = "ksk"
		}
		out.Keys, out.DNSSEC = append(out.Keys, key), "on"
	}
	if z.Ring.Leaving {
		out.DNSSEC = "ending"
	}
	for _, rr := range z.forParent(records) {
		out.Parent = addForParent(out.Parent, rr)
		if ns, ok := rr.(*dns.NS); ok {
			out.NameServers = append(out.NameServers, plain(ns.Ns))
		}
	}
	for _, server := range out.NameServers {
		if s.Holds(server) && zone.Within(server+".", z.Origin) && !slices.ContainsFunc(out.Parent, func(r admin.DNSRecord) bool { return r.Purpose == "glue" && r.Name == server }) {
			out.Notes = append(out.Notes, "the name server "+server+" has no address record in the zone; add one with: quorumail dns record add "+server+" A ADDRESS")
		}
	}
	for _, f := range s.findingsOf(z, hosts) {
		out.Notes = append(out.Notes, f.Problem.EN+": "+f.Remedy.EN)
	}
	return out, err
}

func (s *Service) describeSecondaries(z *stored) []admin.ZoneSecondary {
	s.mu.Lock()
	defer s.mu.Unlock()
	out := []admin.ZoneSecondary{}
	for _, address := range z.Secondaries {
		one := admin.ZoneSecondary{Address: address.String(), Trouble: "this node has not notified the secondary"}
		if p := s.secondaries[secondary{z.Origin, address}]; p != nil {
			one.Serial, one.Trouble = p.has, p.trouble
		}
		out = append(out, one)
	}
	return out
}

// addForParent puts a record into the entry of its name and type.
func addForParent(list []admin.DNSRecord, rr dns.RR) []admin.DNSRecord {
	h := rr.Header()
	r := admin.DNSRecord{Purpose: "glue", Need: admin.DNSRequired, Name: plain(h.Name), Type: dns.Type(h.Rrtype).String()}
	switch h.Rrtype {
	case dns.TypeNS:
		r.Purpose = "delegation"
	case dns.TypeDS:
		r.Purpose, r.Need = "ds", admin.DNSOptional
	}
	i := slices.IndexFunc(list, func(o admin.DNSRecord) bool { return o.Name == r.Name && o.Type == r.Type })
	if i < 0 {
		i, list = len(list), append(list, r)
	}
	list[i].Values = append(list[i].Values, zone.Value(rr))
	list[i].Zone += h.Name + " IN " + r.Type + " " + zone.Value(rr) + "\n"
	return list
}
