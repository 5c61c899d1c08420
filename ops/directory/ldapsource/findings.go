package ldapsource

import (
	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/health"
)

// Findings are what is wrong with the directories, as the node with a name knows it. It asks no server.
func (s *Service) Findings(node string) (out []health.Finding) {
	list, _ := s.List() // Run logs a state that cannot be read
	for _, d := range list {
		out = append(out, syncFindings(d)...)
		if src, err := s.source(d.Name); err == nil && d.Error == "" {
			if some, _ := src.client.Failing(); some {
				out = append(out, health.NewFinding(health.Warning, "directory.server", d.Name,
					i18n.New("ldap.finding-server", "%s cannot use a server of LDAP directory %s", node, d.Name),
					i18n.New("ldap.finding-server-remedy", "to see which server fails and why, run on %s: `quorumail directory show %s`", node, d.Name)))
			}
		}
	}
	return out
}

func syncFindings(d admin.Directory) []health.Finding {
	severity, code := health.Warning, ""
	var problem i18n.Message
	remedy := i18n.New("ldap.finding-remedy", "see the details: `quorumail directory show %s`", d.Name)
	switch {
	case d.Error != "":
		code, problem = "directory.down", i18n.New("ldap.finding-down",
			"cannot read LDAP directory %s; mail is still delivered, and cached passwords work for up to %s: %s",
			d.Name, d.Settings["remember"], i18n.Recognize(d.Error))
	case d.Held != "":
		code, problem = "directory.held", i18n.New("ldap.finding-held",
			"the sync of LDAP directory %s is on hold, so users who have left keep their accounts: %s", d.Name, i18n.Recognize(d.Held))
		if !d.Cut {
			remedy = i18n.New("ldap.finding-held-remedy",
				"preview what would be removed: `quorumail directory sync %s --force --dry-run`", d.Name)
		}
	case len(d.Problems) > 0:
		severity, code = health.Advice, "directory.entries"
		problem = i18n.New("ldap.finding-entries",
			"some entries of LDAP directory %s could not be synced (problems: %d)", d.Name, len(d.Problems)+d.MoreProblems)
	default:
		return nil
	}
	return []health.Finding{health.NewFinding(severity, code, d.Name, problem, remedy)}
}
