package mailflow

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/queue/filter"
	"github.com/quorumail/quorumail/queue/filter/clamd"
	"github.com/quorumail/quorumail/queue/filter/milter"
	"github.com/quorumail/quorumail/queue/filter/rspamd"
	"github.com/quorumail/quorumail/queue/filter/spamd"
)

// scanners are the external scanners that the settings name.
type scanners struct {
	hostname string
	metrics  *filter.Metrics

	building sync.Mutex
	guards   atomic.Pointer[[]scanner]
}

type scanner struct {
	*filter.Guard
	kind scannerKind
}

// scannerKind is a protocol that scanners speak.
type scannerKind struct {
	name      string
	setting   config.SettingOf[[]config.Checker]
	mandatory bool // it may find viruses, so no rule exempts a message from it
	client    func(name, address string) filter.Program
}

func (s *scanners) kinds(lookup config.Lookup) []scannerKind {
	return []scannerKind{
		{"clamd", config.ChecksClamd, true, func(_, a string) filter.Program {
			return clamd.New(clamd.Config{Addresses: []string{a}, Infected: virusAction(lookup), Large: clamd.Large(config.ChecksClamdLarge.From(lookup))})
		}},
		{"rspamd", config.ChecksRspamd, false, func(_, a string) filter.Program { return rspamd.New([]string{a}) }},
		{"spamd", config.ChecksSpamd, false, func(_, a string) filter.Program { return spamd.New([]string{a}) }},
		{"milter", config.ChecksMilters, true, func(name, a string) filter.Program { return milter.New(name, s.hostname, []string{a}) }},
	}
}

// follow rebuilds the scanners after a change of the settings. It runs while the change is applied,
// so it opens no connections.
func (s *scanners) follow(lookup config.Lookup) {
	s.building.Lock()
	defer s.building.Unlock()
	var list []scanner
	for _, kind := range s.kinds(lookup) {
		for _, c := range kind.setting.From(lookup) {
			g := &filter.Guard{Name: c.Name, Limit: config.ChecksTime.From(lookup).Of(c.Name, kind.name),
				Absence: filter.Absence(config.ChecksAbsence.From(lookup).Of(c.Name, kind.name))}
			for _, a := range c.Addresses {
				g.Endpoints = append(g.Endpoints, filter.Endpoint{Address: a, Program: kind.client(c.Name, a), Health: s.health(kind, c.Name, a)})
			}
			list = append(list, scanner{g, kind})
		}
	}
	s.guards.Store(&list)
}

// virusAction returns the action for infected mail.
func virusAction(lookup config.Lookup) filter.Action {
	if config.ChecksVirus.From(lookup) == "quarantine" {
		return filter.Quarantine
	}
	return filter.Reject
}

// health returns the record of a scanner's address, which survives changes of the settings.
func (s *scanners) health(kind scannerKind, name, address string) *filter.Health {
	for g, e := range s.endpoints {
		if g.kind.name == kind.name && g.Name == name && e.Address == address {
			return e.Health
		}
	}
	return filter.NewHealth(name, s.metrics)
}

func (s *scanners) all() []scanner {
	if list := s.guards.Load(); list != nil {
		return *list
	}
	return nil
}

// endpoints yields each address of each scanner.
func (s *scanners) endpoints(yield func(scanner, filter.Endpoint) bool) {
	for _, g := range s.all() {
		for _, e := range g.Endpoints {
			if !yield(g, e) {
				return
			}
		}
	}
}

// findings reports the scanners that do not answer this node.
func (s *scanners) findings(node string, zone *time.Location) (out []health.Finding) {
	for g, e := range s.endpoints {
		if since, err := e.Health.Trouble(); err != nil {
			out = append(out, health.CheckerSilent(node, g.Name, e.Address, g.kind.setting.StandardName, since.In(zone), health.NewText(g.fallback()), err))
		}
	}
	return out
}

// fallback describes what happens to mail while one of the scanner's addresses does not answer.
func (g scanner) fallback() i18n.Message {
	for _, e := range g.Endpoints {
		if _, err := e.Health.Trouble(); err == nil {
			return i18n.New("mailflow.scanner-failover", "%s is used instead", e.Address)
		}
	}
	return map[filter.Absence]i18n.Message{
		filter.PutOff:     i18n.New("mailflow.scanner-defer", "mail is deferred"),
		filter.LetThrough: i18n.New("mailflow.scanner-fail-open", "mail is accepted without scanning"),
		filter.Keep:       i18n.New("mailflow.scanner-hold", "mail is held"),
	}[g.Absence]
}
