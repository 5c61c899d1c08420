package nameserver

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/ops/nameserver/dnssec"
	"github.com/quorumail/quorumail/ops/nameserver/zone"
)

// trouble is something that goes wrong with a zone at this node; without an origin, with all.
type trouble struct {
	kind   string
	origin string
}

const (
	notServed  = "failed to serve a DNS zone"
	notUpdated = "failed to update a DNS zone"
)

// note remembers an error, or with nil that it is over. The log hears of each once.
func (s *Service) note(t trouble, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case err == nil:
		delete(s.troubles, t)
	case s.troubles[t] != err.Error():
		s.troubles[t] = err.Error()
		s.cfg.Logger.Warn(t.kind, "pkg", "nameserver", "zone", t.origin, "err", err)
	}
}

func (s *Service) forgetTroubles(kind string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.troubles, func(t trouble, _ string) bool { return t.kind == kind })
}

// Findings are what somebody has to do about the zones.
func (s *Service) Findings() (out []health.Finding) {
	s.mu.Lock()
	if why := s.troubles[trouble{kind: notServed}]; why != "" {
		out = health.Unreadable.Of(s.cfg.Name, why)
	}
	s.mu.Unlock()
	sh := s.loaded.Load()
	if sh == nil || len(sh.Zones) == 0 {
		return out
	}
	site := s.site()
	out = append(out, s.unreachableNames(sh, site)...)
	for _, origin := range sh.origins() {
		out = append(out, s.findingsOf(sh.Zones[origin], site.Hosts)...)
	}
	return out
}

// site is empty if the state cannot be read, which is another part's finding.
func (s *Service) site() Site {
	v := s.cfg.Store.View()
	defer v.Close()
	site, _ := s.cfg.Site(v, func(string) bool { return false })
	return site
}

// unreachableNames reports where the answers of this node lead senders or clients nowhere.
func (s *Service) unreachableNames(sh *shelf, site Site) (out []health.Finding) {
	f := &facts{Site: site}
	for _, plan := range site.Plans {
		z := sh.holder(absolute(plan.Domain))
		if z == nil {
			continue
		}
		if f.Hosts = withLastAddresses(site.Hosts, z); s.lacksExchanger(plan.Domain) {
			out = append(out, health.ZoneWithoutExchanger(plan.Domain))
		} else if len(f.backupExchangers(sh)) > 0 {
			out = append(out, health.ZoneBypassesFrontEnds(plain(z.Origin)))
		}
	}
	name := absolute(site.ClientName)
	switch z := sh.holder(name); {
	case z == nil || f.isHost(name) && s.resolves(name):
	case site.Balanced && !z.hasManualAddress(name):
		out = append(out, health.ZoneLacksBalancer(site.ClientName))
	// If an address is known, the name is new and about to be published.
	case !s.resolves(name) && !slices.ContainsFunc(site.Hosts, func(h Host) bool { return h.Public && len(h.Addrs) > 0 }):
		out = append(out, health.ZoneWithoutClientName(site.ClientName))
	}
	return out
}

func (s *Service) findingsOf(z *stored, hosts []Host) (out []health.Finding) {
	name := plain(z.Origin)
	if len(hosts) > 0 && !slices.ContainsFunc(hosts, func(h Host) bool { return h.NameServer }) {
		out = append(out, health.ZoneWithoutServer(name))
	}
	for _, h := range hosts {
		if len(h.Addrs) == 0 && (h.Public || h.FrontEnd) && !zone.IsReverse(z.Origin) {
			out = append(out, health.ZoneLacksAddress(name, h.Hostname))
		}
	}
	if ds := z.Ring.DS(z.Origin); ds != nil {
		switch z.Ring.Parent {
		case dnssec.ParentForeign:
			out = append(out, health.ZoneDSForeign(name, zone.Value(ds)))
		case dnssec.ParentBehind, dnssec.ParentNone:
			out = append(out, health.ZoneDSDue(name, zone.Value(ds)))
		}
	} else if z.Ring.Leaving && z.Ring.Parent != dnssec.ParentNone {
		out = append(out, health.ZoneDSStays(name))
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if why := cmp.Or(s.troubles[trouble{notServed, z.Origin}], s.troubles[trouble{notUpdated, z.Origin}]); why != "" {
		out = append(out, health.ZoneBroken(name, s.cfg.Name, why))
	}
	for _, address := range z.Secondaries {
		if p := s.secondaries[secondary{z.Origin, address}]; p != nil && p.trouble != "" && time.Since(p.behind) > notifyPatient {
			out = append(out, health.SecondaryBehind(name, address.String(), p.trouble))
		}
	}
	return out
}
