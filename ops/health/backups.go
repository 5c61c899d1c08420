package health

import (
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
)

// backupState reports a last backup that is gone or unusable, and otherwise the age of the backups.
func (f Facts) backupState() []Finding {
	last := f.Backups.Last
	switch lost := last.Missing || last.Failure != ""; {
	case f.nodesReport("backup.missing", "backup.paused"), lost && f.nodesReport("backup.failed"):
		return nil // those findings name the cause
	case !lost || f.Limits.BackupAge == 0:
		return f.backupFindings()
	}
	if found := lostBackup(last); !f.Limits.ignores(found) {
		return []Finding{found}
	}
	return f.backupFindings()
}

func lostBackup(last Backup) Finding {
	remedy := i18n.New("backup.lost-remedy", "take a new backup with `quorumail backup DIR`, or with `quorumail backup now` if a target is set")
	if last.Missing {
		return NewFinding(Warning, "backup.missing", "",
			i18n.New("backup.last-missing", "the last backup (%s on %s) is missing or incomplete", last.Target, last.Node), remedy)
	}
	return NewFinding(Warning, "backup.failed", "",
		i18n.New("backup.last-failed", "the last backup (%s on %s) failed verification: %s", last.Target, last.Node, i18n.Recognize(last.Failure)), remedy)
}

func (f Facts) nodesReport(codes ...string) bool {
	return slices.ContainsFunc(f.Nodes, func(n Node) bool {
		return slices.ContainsFunc(n.Findings, func(x Finding) bool { return slices.Contains(codes, x.Code) && !f.Limits.ignores(x) })
	})
}

// Current returns the backups without the verifications that a later observation has disproved.
func (b Backups) Current() Backups {
	if b.Last.Missing || b.Last.Failure != "" {
		b.Last.Verified = time.Time{}
	}
	if b.Verified.Missing || b.Verified.Failure != "" {
		b.Verified = Backup{}
	}
	return b
}

// BackupTargetCommand returns the command that sets a backup target, with placeholders for its keys.
func BackupTargetCommand(location string, encrypted bool) string {
	command := "quorumail backup target " + shellWord(location)
	if strings.Contains(location, "://") {
		command += " --access-key KEY"
	}
	if encrypted {
		command += " --age-key FILE"
	}
	return command
}
