package nameserver

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/miekg/dns"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/nameserver/zone"
)

// export has all hosts, ready or not: a file is for later.
func (s *Service) export(ctx context.Context, r admin.ZoneFileRequest) (admin.ZoneFile, error) {
	z, err := s.lookUp(ctx, r.Zone)
	if err != nil {
		return admin.ZoneFile{}, err
	}
	if r.Signed && (r.ByHand || !z.Ring.Signed()) {
		return admin.ZoneFile{}, invalid(errors.New("a signed export requires DNSSEC and must include the whole zone"))
	}
	lines := z.ByHand
	if !r.ByHand {
		if lines, err = s.wholeLines(z, r.Signed); err != nil {
			return admin.ZoneFile{}, err
		}
	}
	return admin.ZoneFile{Text: strings.Join(slices.Concat([]string{"$ORIGIN " + z.Origin}, lines, []string{""}), "\n")}, nil
}

func (s *Service) wholeLines(z *stored, signed bool) (lines []string, err error) {
	e := &edition{from: z}
	if e.records, err = z.records(); err != nil {
		return nil, err
	}
	if signed {
		if e.signer, err = s.signer(z, z.signingTime(s.cfg.Now())); err != nil {
			return nil, err
		}
	}
	built, err := e.build(nil)
	if err != nil {
		return nil, err
	}
	for _, rr := range append([]dns.RR{built.SOA()}, built.Records()...) {
		lines = append(lines, rr.String())
	}
	return lines, nil
}

func (s *Service) importFile(ctx context.Context, r admin.ZoneImportRequest) (out admin.ZoneChange, err error) {
	z, err := s.lookUp(ctx, r.Zone)
	if err != nil {
		return out, err
	}
	file, err := zone.ParseFile(z.Origin, r.Text)
	if err != nil {
		return out, invalid(err)
	}
	if len(file) == 0 && !r.Replace {
		return out, invalid(errors.New("the file has no records"))
	}
	var notes []string
	edit := func(z *stored, records []dns.RR) (_ []dns.RR, err error) {
		if r.Replace {
			records = nil
		}
		s.passFileSerial(z, file)
		records, notes, err = z.merge(s.loaded.Load(), records, file)
		return records, err
	}
	if r.DryRun {
		out, err = z.clone().editByHand(edit)
	} else {
		out, err = s.changeByHand(ctx, z.Origin, edit)
	}
	out.Notes = append(out.Notes, notes...)
	return out, err
}

// passFileSerial keeps the serial above that of the zone's former server: its secondaries may stay, and would take no lower one.
func (s *Service) passFileSerial(z *stored, file []dns.RR) {
	for _, rr := range file {
		// A low serial, such as 1 or one that counts edits, is older whatever RFC 1982 would make of it.
		if soa, ok := rr.(*dns.SOA); ok && soa.Serial > z.Serial {
			z.passSerial(soa.Serial, s.cfg.Now())
		}
	}
}

// merge adds the records of a file. It leaves out what the server makes itself, and sets that say nothing but what is generated: else a zone that is
// exported and imported would no longer follow the cluster.
func (z *stored) merge(sh *shelf, records, file []dns.RR) (_ []dns.RR, notes []string, err error) {
	differs, err := z.differing(file)
	if err != nil {
		return nil, nil, err
	}
	known := map[string][]dns.RR{}
	for _, rr := range records {
		known[rr.Header().Name] = append(known[rr.Header().Name], rr)
	}
	var automatic, same, below, shortened int
	for _, rr := range file {
		switch h := rr.Header(); {
		case !zone.Within(h.Name, z.Origin):
			return nil, nil, invalid(fmt.Errorf("the file contains %s, which is outside zone %s", plain(h.Name), plain(z.Origin)))
		case zone.Automatic(z.Origin, rr):
			automatic++
		case sh.holder(h.Name) != sh.holder(z.Origin):
			below++
		case !differs[keyOf(rr)] && !slices.ContainsFunc(known[h.Name], func(o dns.RR) bool { return keyOf(o) == keyOf(rr) }):
			same++
		case z.unsafe(rr):
			notes = append(notes, "skipped: "+unsafeText(rr))
		case !zone.Contains(known[h.Name], rr):
			if rr = dns.Copy(rr); h.Ttl > zone.MaxTTL {
				rr.Header().Ttl, shortened = zone.MaxTTL, shortened+1
			}
			records, known[h.Name] = append(records, rr), append(known[h.Name], rr)
		}
	}
	for _, n := range []struct {
		count int
		text  string
	}{{automatic, "skipped %d SOA, DNSSEC and apex NS records, which the server generates"}, {same, "skipped %d records that are generated automatically"},
		{below, "skipped %d records that belong to another local zone"}, {shortened, "reduced the TTL of %d records to two days"}} {
		if n.count > 0 {
			notes = append(notes, fmt.Sprintf(n.text, n.count))
		}
	}
	return records, notes, nil
}

// differing are the sets of a file that have a record which is not generated.
func (z *stored) differing(file []dns.RR) (map[setKey]bool, error) {
	own, err := z.records()
	made, differs := map[setKey][]dns.RR{}, map[setKey]bool{}
	for _, r := range own {
		if !r.byHand {
			made[keyOf(r.RR)] = append(made[keyOf(r.RR)], r.RR)
		}
	}
	for _, rr := range file {
		k := keyOf(rr)
		differs[k] = differs[k] || !slices.ContainsFunc(made[k], func(o dns.RR) bool { return strings.EqualFold(zone.Value(o), zone.Value(rr)) })
	}
	return differs, err
}
