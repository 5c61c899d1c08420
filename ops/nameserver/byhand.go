package nameserver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/miekg/dns"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/nameserver/zone"
	"github.com/quorumail/quorumail/store"
)

// maxByHandBytes bounds a zone's records by hand as they are stored. The rest of its memo is for what is generated, which must never lack room.
const maxByHandBytes = 160 << 10

func (s *Service) addRecord(ctx context.Context, r admin.ZoneRecordRequest) (admin.ZoneChange, error) {
	name, kind, err := parseNameAndType(r)
	if err != nil {
		return admin.ZoneChange{}, err
	}
	rr, err := zone.ParseRecord(name, kind, r.Value, cmp.Or(r.TTL, zone.DefaultTTL))
	if err != nil {
		return admin.ZoneChange{}, invalid(err)
	}
	return s.changeByHand(ctx, name, func(z *stored, records []dns.RR) ([]dns.RR, error) {
		if z.unsafe(rr) {
			return nil, invalid(errors.New(unsafeText(rr)))
		}
		for _, o := range records {
			if h := o.Header(); h.Name == name && h.Rrtype == kind { // a set has one TTL: the newest that was named
				h.Ttl = cmp.Or(r.TTL, h.Ttl)
				rr.Header().Ttl = h.Ttl
			}
		}
		if !zone.Contains(records, rr) {
			records = append(records, rr)
		}
		return records, nil
	})
}

func unsafeText(rr dns.RR) string {
	return fmt.Sprintf("a manual %s record at %s would make remote servers fail to deliver mail when the node's key changes: TLSA records are generated automatically (see: quorumail dns zone set --help)",
		dns.Type(rr.Header().Rrtype), plain(rr.Header().Name))
}

func (s *Service) removeRecord(ctx context.Context, r admin.ZoneRecordRequest) (admin.ZoneChange, error) {
	name, kind, err := parseNameAndType(r)
	if err != nil {
		return admin.ZoneChange{}, err
	}
	var only dns.RR
	if r.Value != "" {
		if only, err = zone.ParseRecord(name, kind, r.Value, 0); err != nil {
			return admin.ZoneChange{}, invalid(err)
		}
	}
	return s.changeByHand(ctx, name, func(_ *stored, records []dns.RR) ([]dns.RR, error) {
		rest := slices.DeleteFunc(slices.Clone(records), func(rr dns.RR) bool {
			return rr.Header().Name == name && rr.Header().Rrtype == kind && (only == nil || dns.IsDuplicate(rr, only))
		})
		if len(rest) == len(records) {
			return nil, store.Errorf(store.ErrNotFound, "no such manual record exists; to replace a generated record, add a manual record of the same name and type (see: quorumail dns record list %s)", plain(name))
		}
		return rest, nil
	})
}

func parseNameAndType(r admin.ZoneRecordRequest) (name string, kind uint16, err error) {
	if name, err = zone.ParseName(r.Name); err == nil {
		kind, err = zone.ParseType(r.Type)
	}
	if err != nil {
		return "", 0, invalid(err)
	}
	return name, kind, nil
}

// changeByHand changes the records by hand of the zone that has a name.
func (s *Service) changeByHand(ctx context.Context, name string, edit func(*stored, []dns.RR) ([]dns.RR, error)) (out admin.ZoneChange, err error) {
	z, err := s.changeEverywhere(ctx, func(sh *shelf) (*stored, error) {
		z, err := sh.zoneOf(name)
		if err != nil {
			return nil, err
		}
		z = z.clone()
		out, err = z.editByHand(edit)
		return z, err
	})
	if err == nil {
		out.Serial = z.Serial
	}
	return out, err
}

// editByHand checks what edit makes of the records, and says what has changed.
func (z *stored) editByHand(edit func(*stored, []dns.RR) ([]dns.RR, error)) (admin.ZoneChange, error) {
	out := admin.ZoneChange{Zone: plain(z.Origin), Serial: z.Serial, Notes: []string{}}
	before, err := z.records()
	if err != nil {
		return out, err
	}
	records, err := parseLines(z.ByHand)
	if err == nil {
		records, err = edit(z, records)
	}
	if err != nil {
		return out, err
	}
	if err := zone.Check(z.Origin, records); err != nil {
		return out, invalid(err)
	}
	lines := make([]string, len(records))
	for i, rr := range records {
		lines[i] = rr.String()
	}
	slices.Sort(lines)
	if storedBytes(lines) > maxByHandBytes {
		return out, store.Errorf(store.ErrTooLarge, "the manual records of %s would exceed %d KiB: move some of them to a separate zone", plain(z.Origin), maxByHandBytes>>10)
	}
	out.Added, out.Removed = countLacking(lines, z.ByHand), countLacking(z.ByHand, lines)
	z.ByHand = lines
	after, err := z.records()
	out.Notes = append(out.Notes, z.consequences(before, after)...)
	return out, err
}

func storedBytes(lines []string) int { return len((&stored{ByHand: lines}).encode()) }

func countLacking(lines, sorted []string) (n int) {
	for _, line := range lines {
		if _, found := slices.BinarySearch(sorted, line); !found {
			n++
		}
	}
	return n
}

// consequences tell of the generated records that a change has put out of the answers.
func (z *stored) consequences(before, after []record) (notes []string) {
	was, now := z.hidden(before), z.hidden(after)
	for _, set := range now {
		if !slices.Contains(was, set) {
			notes = append(notes, "the generated "+set.Type+" of "+set.Name+" is replaced by manual records, which are not updated when the cluster changes")
		}
	}
	known := z.deadEnds(before)
	for _, note := range z.deadEnds(after) {
		if _, found := slices.BinarySearch(known, note); !found {
			notes = append(notes, note)
		}
	}
	return notes
}

// deadEnds tell of the records by hand that lead to a name which the zone lacks, in order. In a zone file, that is mostly a whole name without its final dot.
func (z *stored) deadEnds(records []record) (notes []string) {
	built, err := zone.Build(z.Origin, z.served(records), nil)
	if err != nil {
		return nil // the zone's finding tells of it
	}
	for _, r := range records {
		if target, m := zone.Target(r.RR), new(dns.Msg); r.byHand && zone.Within(target, z.Origin) {
			if built.Answer(m, target, dns.TypeCNAME, false); m.Rcode == dns.RcodeNameError {
				notes = append(notes, fmt.Sprintf("the %s record of %s points to %s, which does not exist", dns.Type(r.Header().Rrtype), plain(r.Header().Name), plain(target)))
			}
		}
	}
	slices.Sort(notes)
	return notes
}

func (z *stored) hidden(records []record) (sets []admin.ZoneSet) {
	var cuts []string
	for _, r := range records {
		if r.byHand && r.Header().Rrtype == dns.TypeNS {
			cuts = append(cuts, r.Header().Name)
		}
	}
	for _, r := range records {
		h := r.Header()
		set := admin.ZoneSet{Name: plain(h.Name), Type: dns.Type(h.Rrtype).String()}
		delegated := slices.ContainsFunc(cuts, func(cut string) bool { return zone.Within(h.Name, cut) })
		if !r.byHand && (r.absent != "" || delegated) && !slices.Contains(sets, set) {
			sets = append(sets, set)
		}
	}
	return sets
}

// listRecords lists a whole zone, or in a zone one name and those below it.
func (s *Service) listRecords(ctx context.Context, r admin.ZoneName) ([]admin.ZoneRecord, error) {
	name, err := zone.ParseOrigin(r.Zone)
	if err != nil {
		if name, err = zone.ParseName(r.Zone); err != nil {
			return nil, invalid(err)
		}
	}
	sh, err := s.read(ctx)
	if err != nil {
		return nil, err
	}
	z, err := sh.zoneOf(name)
	if err != nil {
		return nil, err
	}
	records, err := z.records()
	out := []admin.ZoneRecord{}
	for _, r := range withReady(records, s.readyAmong(z.hosts())) {
		if h := r.Header(); zone.Within(h.Name, name) {
			out = append(out, admin.ZoneRecord{Name: plain(h.Name), TTL: h.Ttl, Type: dns.Type(h.Rrtype).String(), Value: zone.Value(r.RR), ByHand: r.byHand, Absent: r.absent})
		}
	}
	slices.SortStableFunc(out, func(a, b admin.ZoneRecord) int {
		return cmp.Or(zone.CompareNames(a.Name+".", b.Name+"."), strings.Compare(a.Type, b.Type))
	})
	return out, err
}
