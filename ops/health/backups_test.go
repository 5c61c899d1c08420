package health

import (
	"slices"
	"testing"
)

func hasFinding(f Facts, code string) bool {
	return slices.ContainsFunc(Judge(f).Findings, func(x Finding) bool { return x.Code == code })
}

// A site that moves its manual backups elsewhere ignores backup.missing.
func TestIgnoringAMissingBackupDoesNotHideItsAge(t *testing.T) {
	f := wellSite()
	f.Backups.Last.Missing, f.Limits.Ignore = true, []string{"backup.missing"}
	if hasFinding(f, "backup.old") {
		t.Error("a recent backup is reported as old")
	}
	if f.Backups.Last.Taken = f.At.Add(-2 * f.Limits.BackupAge); !hasFinding(f, "backup.old") {
		t.Errorf("no backup for a long time: %+v", Judge(f).Findings)
	}
}

func TestUnusableTargetDoesNotCompleteTheSetup(t *testing.T) {
	f := wellSite()
	f.Nodes[0].Findings = []Finding{{Severity: Warning, Code: "backup.missing"}}
	if setup := Judge(f).Verdict.Setup; setup != SetupComplete {
		t.Errorf("after a backup: %s", setup)
	}
	f.Backups = Backups{}
	if setup := Judge(f).Verdict.Setup; setup != SetupIncomplete {
		t.Errorf("without any backup: %s", setup)
	}
}
