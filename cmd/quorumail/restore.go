package main

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/backup"
	"github.com/quorumail/quorumail/ops/backup/repository"
	"github.com/quorumail/quorumail/ops/node"
	"github.com/quorumail/quorumail/ops/node/offline"
	"github.com/quorumail/quorumail/ops/seal"
)

func restoreCommand() *cobra.Command {
	c := &cobra.Command{Use: "restore [LOCATION]", Short: "Restore a whole cluster, or one account's mail, from a backup", Args: cobra.MaximumNArgs(1),
		Long: `Restore a whole cluster, or one account's mail, from a backup.

Without --account, create a new cluster from the backup at LOCATION. The node
named by --config becomes its first node, and its data directory must be empty.
DKIM keys and relay host passwords are encrypted in the backup. To restore them,
pass the former cluster's secrets.key file with --secrets-key.

With --account, restore the messages that are missing from that account into the
running cluster, from the cluster's own backups or from LOCATION. Existing mail
is not changed, and running the command again creates no duplicates.`,
		Example: "  quorumail restore /backup/mail --secrets-key /safe/secrets.key --config /etc/quorumail/node.toml\n" +
			"  quorumail restore --account an@example.org --folder Projects --as-of 2026-03-01",
		RunE: runRestore}
	c.Flags().String("secrets-key", "", "the former cluster's secrets.key file")
	c.Flags().Bool("skip-damaged", false, "restore the cluster even if the content of some messages in a scheduled backup is unreadable")
	c.Flags().String("account", "", "restore this account's mail into the running cluster")
	c.Flags().String("folder", "", "with --account: only this folder and its subfolders")
	c.Flags().String("into", "", "with --account: restore below this folder instead of to the original folders")
	c.Flags().Bool("dry-run", false, "with --account: only count what would be restored")
	return withAsOf(withPlace(c))
}

func runRestore(cmd *cobra.Command, args []string) error {
	asOf, err := asOfFlag(cmd)
	switch given := cmd.Flags().Changed; {
	case err != nil:
		return err
	case given("account"):
		return restoreAccount(cmd, args, asOf)
	case given("folder") || given("into") || given("dry-run"):
		return usageError{errors.New("--folder, --into and --dry-run require --account")}
	case len(args) == 0:
		return usageError{errors.New("usage: quorumail restore LOCATION, or quorumail restore --account ADDRESS (see quorumail restore --help)")}
	}
	if err := restoreCluster(cmd, args[0], asOf); err != nil {
		return fmt.Errorf("restore: %w", err)
	}
	return nil
}

func restoreAccount(cmd *cobra.Command, args []string, asOf time.Time) (err error) {
	var r admin.RestoreFromRequest
	r.AsOf = asOf
	r.Address, _ = cmd.Flags().GetString("account")
	r.Folder, _ = cmd.Flags().GetString("folder")
	r.Into, _ = cmd.Flags().GetString("into")
	r.DryRun, _ = cmd.Flags().GetBool("dry-run")
	if len(args) == 0 {
		return runBackupJob(cmd, "backup.restore", r.RestoreRequest)
	}
	if r.BackupPlace, err = placeOf(cmd, args[0]); err != nil {
		return err
	}
	return runBackupJob(cmd, "backup.restore-from", r)
}

func restoreCluster(cmd *cobra.Command, location string, asOf time.Time) error {
	cfg, err := loadConfig(cmd)
	if err != nil {
		return err
	}
	key, err := secretsKeyFlag(cmd)
	if err != nil {
		return err
	}
	from, err := restorerOf(cmd, location, cfg.DataDir, asOf)
	if err != nil {
		return err
	}
	var paths offline.RestoredAccess
	m, lost, err := offline.Restore(cfg, from.Reporting(&paths), key, node.NewLogger(cfg, new(slog.LevelVar)))
	if errors.Is(err, backup.ErrDamaged) {
		return fmt.Errorf("%w; choose an earlier backup with --as-of, or restore what is readable with --skip-damaged", err)
	}
	if err != nil {
		return err
	}
	if wantsJSON(cmd) {
		return printJSON(cmd.OutOrStdout(), map[string]any{"taken": m.Taken, "messages": m.Bodies, "lost": m.Lost, "lost_secrets": append([]string{}, lost...),
			"access_ended": paths.Ended, "access_restored": paths.Restored})
	}
	say(cmd, "restored %d messages as of %s; start the node with \"quorumail serve\", then join the other nodes", m.Bodies, m.Taken.Format(time.RFC3339))
	if m.Lost > 0 {
		say(cmd, "%d of them have their folder, sender and subject, but no content", m.Lost)
	}
	if len(lost) > 0 {
		say(cmd, "not restored because the former cluster's %s is missing: %s. Empty the data directory and restore again with --secrets-key FILE, or recreate these secrets (quorumail dkim rotate, quorumail route set).",
			seal.File, strings.Join(lost, ", "))
	}
	sayRestoredAccess(cmd, paths)
	if repository.IsAt(location) {
		say(cmd, "scheduled backups are paused until you run \"quorumail backup target\" with a new location, or with this location and --adopt")
	}
	return nil
}

func restorerOf(cmd *cobra.Command, location, scratch string, asOf time.Time) (offline.Restorer, error) {
	if !repository.IsAt(location) {
		_, err := backup.OpenFolder(location, asOf)
		return func(t backup.Target) (backup.Manifest, error) { return backup.Restore(cmd.Context(), location, t) }, err
	}
	skip, _ := cmd.Flags().GetBool("skip-damaged")
	repo, err := openRepository(cmd, location, scratch)
	if err != nil {
		return nil, err
	}
	find := repo.FindToRestore
	if skip {
		find = repo.Find
	}
	snapshot, err := find(cmd.Context(), asOf)
	if err == nil && !snapshot.Good() {
		cmd.PrintErrf("the backup %s has not passed verification\n", snapshot.ID)
	}
	return func(t backup.Target) (backup.Manifest, error) { return snapshot.Restore(cmd.Context(), t, skip) }, err
}

// secretsKeyFlag reads the file that --secrets-key names; nil when it names none.
func secretsKeyFlag(cmd *cobra.Command) (*seal.Key, error) {
	path, _ := cmd.Flags().GetString("secrets-key")
	if path == "" {
		return nil, nil
	}
	raw, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("read --secrets-key: %w", err)
	}
	k, err := seal.ParseKey(raw)
	if err != nil {
		return nil, fmt.Errorf("--secrets-key %s: %w", path, err)
	}
	return k, nil
}
