package main

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
)

func TestUnreadableMailIsMentionedByBackupAndRecall(t *testing.T) {
	var out strings.Builder
	cmd := &cobra.Command{}
	cmd.SetOut(&out)
	sayOutcome(cmd, admin.BackupJob{Backup: admin.Backup{Messages: 20, Lost: 3}})
	if err := printTier(cmd, admin.Tier{State: admin.TierRecalling, DamagedObjects: 1}); err != nil {
		t.Fatal(err)
	}
	mentions(t, out.String(), "lacks the content of 3 messages", "cannot end while mail is unreadable")
}
