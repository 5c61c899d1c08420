package health

import (
	"strings"
	"testing"
)

func TestHeadlineSeparatesRedundancyFromSetup(t *testing.T) {
	firstDay := func(f *Facts) {
		f.Site.Age, f.Backups = 0, Backups{}
		f.record("a.test", "MX", DNSMissing)
		f.record("a.test", "SPF", DNSMissing)
		f.record("a.test", "DKIM", DNSNoKey)
	}
	for name, c := range map[string]struct {
		change func(*Facts)
		setup  Setup
		begins string
	}{
		"complete":  {func(f *Facts) { f.record("a.test", "MX", DNSFits) }, SetupComplete, "Healthy. "},
		"first day": {firstDay, SetupIncomplete, "Redundant, but set-up incomplete (missing: MX, SPF, DKIM, backup). The cluster can tolerate 1"},
		"one node":  {func(f *Facts) { firstDay(f); f.Nodes = f.Nodes[:1] }, SetupIncomplete, "Set-up incomplete (missing: MX, SPF, DKIM, backup). Running without"},
		"node down": {func(f *Facts) { firstDay(f); f.Nodes[2].kill() }, SetupIncomplete, "Mail is flowing, but n3 is down. Another"},
		"waived":    {func(f *Facts) { firstDay(f); f.Limits.Ignore = []string{"dns", "setup", "backup"} }, SetupComplete, "Healthy. "},
		"both": {func(f *Facts) { f.Site.Age, f.Backups, f.DNS = 0, Backups{}, []DomainDNS{{Domain: "a.test"}} }, SetupIncomplete,
			"Redundant, but set-up incomplete (missing: backup). The DNS records are not verified. The cluster"},
		"not checked": {func(f *Facts) { f.DNS = []DomainDNS{{Domain: "a.test"}} }, SetupUnverified, "Redundant, but the DNS records are not verified."},
	} {
		f := wellSite()
		c.change(&f)
		v := Judge(f).Verdict
		if v.Setup != c.setup || !strings.HasPrefix(v.Sentence.EN, c.begins) || strings.Contains(v.Sentence.VI, "backup") {
			t.Errorf("%s: %s, %q, %q", name, v.Setup, v.Sentence.EN, v.Sentence.VI)
		}
	}

	f := wellSite()
	firstDay(&f)
	own := Judge(f).ForDomains(func(string) bool { return true }).Verdict
	if !own.Unfinished() || own.Sentence.EN != "Set-up incomplete (missing: MX, SPF, DKIM)." {
		t.Errorf("for a domain administrator: %+v", own)
	}
}
