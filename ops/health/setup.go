package health

import (
	"slices"

	"github.com/quorumail/quorumail/internal/i18n"
)

// Setup says whether a site has what it needs to exchange mail and to survive the loss of all nodes:
// a domain, accounts, MX, SPF and DKIM records, and a backup.
type Setup string

// The states of the set-up.
const (
	SetupComplete   Setup = "complete"
	SetupIncomplete Setup = "incomplete"
	SetupUnverified Setup = "unverified" // nothing is known to be missing, but DNS could not be checked
)

// Unfinished reports whether only the set-up keeps the verdict from being good.
func (v Verdict) Unfinished() bool {
	return v.Severity == OK && v.Setup != "" && v.Setup != SetupComplete
}

// setupGaps is what the headline says about the set-up.
type setupGaps struct {
	missing    []i18n.Message
	unverified bool
}

// setupGaps takes the findings that health.ignore has left, so a site can waive a step.
func (f Facts) setupGaps(found []Finding) (gaps setupGaps) {
	noBackup := []string{"backup.none"}
	if f.Backups.Last.Taken.IsZero() { // these findings replace backup.none
		noBackup = append(noBackup, "backup.missing", "backup.paused")
	}
	for _, step := range []struct {
		name  i18n.Message
		codes []string
	}{
		{i18n.New("health.setup-domain", "domain"), []string{"setup.domain"}},
		{i18n.New("health.setup-accounts", "accounts"), []string{"setup.accounts"}},
		{i18n.Literal("MX"), []string{"dns.mx"}},
		{i18n.Literal("SPF"), []string{"dns.spf"}},
		{i18n.Literal("DKIM"), []string{"dns.dkim", "setup.dkim"}},
		{i18n.New("health.setup-backup", "backup"), noBackup},
	} {
		if slices.ContainsFunc(found, func(f Finding) bool { return slices.Contains(step.codes, f.Code) }) {
			gaps.missing = append(gaps.missing, step.name)
		}
	}
	gaps.unverified = slices.ContainsFunc(f.DNS, f.Limits.unverified)
	return gaps
}

// unverified reports whether a record that the set-up needs has not been looked up successfully.
func (l Limits) unverified(d DomainDNS) bool {
	return slices.ContainsFunc([]string{"MX", "SPF", "DKIM"}, func(kind string) bool {
		unknown := slices.ContainsFunc(d.Records, func(r DNSRecord) bool { return r.Kind == kind && r.State == DNSUnknown })
		return (unknown || d.Checked.IsZero()) && !l.ignores(Finding{Code: DNSRecord{Kind: kind}.code(), Subject: d.Domain})
	})
}

// addSetup sets v.Setup and returns the first sentences of the headline. Gaps replace "Healthy",
// follow a count of warnings, and do not distract from a critical problem.
func (v *Verdict) addSetup(state i18n.Message, gaps setupGaps) i18n.Message {
	var plain, redundant, unverified i18n.Message
	if gaps.unverified {
		unverified = i18n.New("health.setup-unverified", "The DNS records are not verified.")
	}
	switch list := i18n.Join(", ", gaps.missing...); {
	case len(gaps.missing) > 0:
		v.Setup = SetupIncomplete
		plain = i18n.Join(" ", i18n.New("health.setup-incomplete", "Set-up incomplete (missing: %s).", list), unverified)
		redundant = i18n.Join(" ", i18n.New("health.setup-incomplete-redundant", "Redundant, but set-up incomplete (missing: %s).", list), unverified)
	case gaps.unverified:
		v.Setup = SetupUnverified
		plain = unverified
		redundant = i18n.New("health.setup-unverified-redundant", "Redundant, but the DNS records are not verified.")
	default:
		v.Setup = SetupComplete
		return state
	}
	switch {
	case v.Severity == OK && v.MayFail > 0:
		return redundant
	case v.Severity == OK:
		return plain
	case v.Severity == Warning && v.Setup == SetupIncomplete:
		return i18n.Join(" ", state, plain)
	}
	return state
}
