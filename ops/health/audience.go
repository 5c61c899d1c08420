package health

import (
	"slices"

	"github.com/quorumail/quorumail/internal/i18n"
)

// ForDomains is the report for an administrator of some domains: nothing of the machines, the queue or other domains.
func (r Report) ForDomains(own func(domain string) bool) Report {
	out := Report{Findings: []Finding{}, Facts: Facts{At: r.At, Nodes: []Node{}}}
	for _, f := range r.Findings {
		if f.Domain != "" && own(f.Domain) {
			f.Nodes = nil
			out.Findings = append(out.Findings, f)
		}
	}
	out.DNS = slices.DeleteFunc(slices.Clone(r.DNS), func(d DomainDNS) bool { return !own(d.Domain) })
	severity, state := summary(out.Findings)
	out.Verdict = Verdict{Severity: severity, Majority: r.Verdict.Majority}
	state = out.Verdict.addSetup(state, Facts{DNS: out.DNS, Limits: r.Limits}.setupGaps(out.Findings))
	if !r.Verdict.Majority || !r.acceptsMail() {
		severity, state = Critical, i18n.New("health.status-interrupted", "Mail service is interrupted. Contact a site administrator.")
	}
	out.Verdict.Severity, out.Verdict.Sentence = severity, NewText(state)
	return out
}

// WithoutLogin is the report for whoever is at a node's machine: how the nodes are, and nothing of people, domains or mail.
func (r Report) WithoutLogin() Report {
	found := slices.DeleteFunc(Problems(r.Findings), func(f Finding) bool {
		return !slices.Contains([]string{"cluster", "member", "ready", "disk", "clock", "bodies", "version", "witness", "replica"}, f.Topic())
	})
	return Report{Verdict: r.Verdict, Findings: found, Facts: Facts{At: r.At, SeenBy: r.SeenBy, Nodes: r.Nodes}}
}
