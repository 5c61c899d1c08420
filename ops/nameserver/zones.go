package nameserver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/nameserver/dnssec"
	"github.com/quorumail/quorumail/ops/nameserver/zone"
	"github.com/quorumail/quorumail/store"
	storerecord "github.com/quorumail/quorumail/store/record"
)

// maxServers bounds the name servers of a zone, and its secondaries.
const maxServers = 16

func (s *Service) addZone(ctx context.Context, r admin.ZoneRequest) (admin.Zone, error) {
	origin, err := zone.ParseOrigin(r.Zone)
	if err != nil {
		return admin.Zone{}, invalid(err)
	}
	r.DNSSEC = cmp.Or(r.DNSSEC, new(true)) // harmless until the parent has a DS record
	_, err = s.change(ctx, func(sh *shelf) (*stored, error) {
		switch {
		case sh.Zones[origin] != nil:
			return nil, store.Errorf(store.ErrExists, "zone %s already exists", plain(origin))
		case len(sh.Zones) >= maxZones:
			return nil, store.Errorf(store.ErrTooLarge, "the limit of %d zones is reached", maxZones)
		}
		if err := hidesNothing(sh.holder(origin), origin); err != nil {
			return nil, err
		}
		z := &stored{Origin: origin, ClientTTL: defaultClientTTL, DANE: admin.DANESafe}
		return z, s.setOptions(z, r)
	})
	if err != nil {
		return admin.Zone{}, err
	}
	// Only now are the DKIM keys of its domains asked for.
	return s.described(s.changeZone(ctx, origin, func(*stored) error { return nil }))
}

// hidesNothing refuses a new zone in which the zone above has records by hand: they would vanish from the answers.
func hidesNothing(above *stored, origin string) error {
	if above == nil {
		return nil
	}
	records, err := parseLines(above.ByHand)
	for _, rr := range records {
		if zone.Within(rr.Header().Name, origin) {
			return invalid(fmt.Errorf("zone %s has manual records that the new zone would hide: remove them first (see: quorumail dns record list %s)", plain(above.Origin), plain(origin)))
		}
	}
	return err
}

func (s *Service) setZone(ctx context.Context, r admin.ZoneRequest) (admin.Zone, error) {
	return s.described(s.changeZone(ctx, r.Zone, func(z *stored) error { return s.setOptions(z, r) }))
}

func (s *Service) setOptions(z *stored, r admin.ZoneRequest) (err error) {
	if r.NameServers != nil {
		if z.NameServers, err = parseServers(*r.NameServers, parseNameServer); err != nil {
			return invalid(err)
		}
	}
	if r.Secondaries != nil {
		if z.Secondaries, err = parseServers(*r.Secondaries, parseSecondary); err != nil {
			return invalid(err)
		}
	}
	if r.Contact != nil {
		if z.Contact, err = parseContact(*r.Contact); err != nil {
			return invalid(err)
		}
	}
	if r.ClientTTL != nil {
		if z.ClientTTL = *r.ClientTTL; z.ClientTTL < 1 || z.ClientTTL > 3600 {
			return invalid(fmt.Errorf("a client TTL of %d seconds is out of range: choose 1 to 3600", z.ClientTTL))
		}
	}
	if r.DANE != nil {
		if z.DANE = strings.ToLower(*r.DANE); !slices.Contains([]string{admin.DANESafe, admin.DANEAlways, admin.DANEOff}, z.DANE) {
			return invalid(fmt.Errorf("unknown DANE mode %.40q: choose safe, always or off", *r.DANE))
		}
	}
	if r.SerialAbove != nil {
		z.passSerial(*r.SerialAbove, s.cfg.Now())
	}
	if len(z.Secondaries) > 0 && z.TransferKey == nil {
		if err := s.sealTransferKey(z, admin.TransferKeyRequest{}); err != nil {
			return err
		}
	}
	return s.setSigning(z, r)
}

func (s *Service) setSigning(z *stored, r admin.ZoneRequest) error {
	switch {
	case r.Now && (r.DNSSEC == nil || *r.DNSSEC):
		return invalid(errors.New("--now applies only when turning DNSSEC off"))
	case r.DNSSEC == nil:
	case *r.DNSSEC:
		return z.Ring.Begin(z.Origin, s.cfg.Now().UTC().Truncate(time.Second), s.cfg.Sealer)
	case r.Now || !z.Ring.Signed():
		z.Ring = dnssec.Ring{}
	default:
		z.Ring.Leaving = true
	}
	return nil
}

func parseServers[T comparable](texts []string, parse func(string) (T, error)) (out []T, err error) {
	if len(texts) > maxServers {
		return nil, fmt.Errorf("too many servers: %d, the limit is %d", len(texts), maxServers)
	}
	for _, text := range texts {
		server, err := parse(strings.TrimSpace(text))
		if err != nil {
			return nil, err
		}
		if !slices.Contains(out, server) {
			out = append(out, server)
		}
	}
	return out, nil
}

func parseNameServer(text string) (string, error) {
	name, err := zone.ParseOrigin(text)
	if err != nil || zone.IsReverse(name) {
		return "", fmt.Errorf("%.100q is not a valid name server hostname, such as ns1.example.net", text)
	}
	return name, nil
}

func parseSecondary(text string) (netip.AddrPort, error) {
	at, err := netip.ParseAddrPort(text)
	if a, plainErr := netip.ParseAddr(text); plainErr == nil {
		at, err = netip.AddrPortFrom(a, 53), nil
	}
	if err != nil || at.Port() == 0 || at.Addr().IsUnspecified() || at.Addr().IsMulticast() {
		return at, fmt.Errorf("%.100q is not a valid secondary address, such as 192.0.2.53 or [2001:db8::53]:5353", text)
	}
	return netip.AddrPortFrom(at.Addr().Unmap(), at.Port()), nil
}

func parseContact(text string) (string, error) {
	if text == "" {
		return "", nil
	}
	local, domain, _ := strings.Cut(strings.ToLower(text), "@")
	name, err := zone.ParseOrigin(domain)
	if err != nil || local == "" || len(local) > 50 || strings.HasPrefix(local, ".") || strings.Contains(local, "..") || strings.Trim(local, "abcdefghijklmnopqrstuvwxyz0123456789-_+.") != "" {
		return "", fmt.Errorf("%.100q is not a valid SOA contact address, such as hostmaster@example.org", text)
	}
	return local + "@" + plain(name), nil
}

func (s *Service) removeZone(ctx context.Context, r admin.ZoneName) (admin.Empty, error) {
	if err := s.cfg.Store.ReadBarrier(ctx); err != nil {
		return admin.Empty{}, err
	}
	z, err := s.lookUp(ctx, r.Zone)
	if err != nil {
		return admin.Empty{}, err
	}
	if _, err := storerecord.Commit(ctx, s.cfg.Store, zoneRecords.Delete(storerecord.Site, z.Origin), touchShelf()); err != nil {
		return admin.Empty{}, err
	}
	s.follow()
	s.spreadOrLog(ctx)
	return admin.Empty{}, nil
}

func (s *Service) roll(ctx context.Context, r admin.ZoneRollRequest) (admin.Zone, error) {
	role := strings.ToLower(r.Role)
	if role != "ksk" && role != "zsk" {
		return admin.Zone{}, invalid(fmt.Errorf("unknown key role %.40q: choose ksk or zsk", r.Role))
	}
	return s.described(s.changeZone(ctx, r.Zone, func(z *stored) error {
		return z.Ring.Roll(z.Origin, role == "ksk", s.cfg.Now().UTC().Truncate(time.Second), s.cfg.Sealer)
	}))
}
