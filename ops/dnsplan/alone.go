package dnsplan

import (
	"slices"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/store/state"
)

// RecordsAfterPromotion returns the records of each domain that name a machine, for a cluster whose
// only node has the configuration cfg. The node need not be running. The DKIM, DMARC and TLS-RPT
// records stay as they are, and are left out.
func RecordsAfterPromotion(v *state.View, cfg *config.Config) ([]admin.DNSDomain, error) {
	settings, err := v.Settings()
	if err != nil {
		return nil, err
	}
	domains, err := v.Domains()
	if err != nil {
		return nil, err
	}
	// The certificates are not known here. "quorumail dns" reports on them once the node runs.
	p := &Planner{Node: cfg, Certified: func(string) bool { return true }, Trusted: func(string) bool { return false },
		Lookup: func(name string) (string, bool) { value, ok := settings[name]; return value, ok },
		DKIM:   func(*state.View, string) ([]admin.DKIMKeys, error) { return nil, nil }}
	sites, err := p.sitesOf(v, domains, cfg.Listeners.ClientPorts(p.Lookup))
	plans := []admin.DNSDomain{}
	for _, s := range sites {
		plan := s.Plan()
		plan.Records = slices.DeleteFunc(plan.Records, func(r admin.DNSRecord) bool { return r.Purpose == "dmarc" || r.Purpose == "tlsrpt" })
		plan.Notes = slices.DeleteFunc(plan.Notes, func(n admin.DNSNote) bool { return n.Reason == "no-dkim" || n.Reason == "mta-sts" })
		plans = append(plans, plan)
	}
	return plans, err
}
