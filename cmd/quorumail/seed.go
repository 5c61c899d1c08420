package main

import (
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/backup/objects"
	"github.com/quorumail/quorumail/ops/node/install"
	"github.com/quorumail/quorumail/ops/node/offline"
)

// withSeed adds the flags of "join" that seed a replica from a backup.
func withSeed(c *cobra.Command) *cobra.Command {
	c.Flags().String("seed", "", "replica only: copy the mail from the backup in this directory, so that it does not cross the network")
	c.Flags().String("age-key", "", "file with the age secret key, if the backup of --seed is encrypted")
	return c
}

// planSeed opens the backup that --seed names, before anything on the machine is changed.
func (r *installRun) planSeed(cmd *cobra.Command, in *install.Installation, res *installed) error {
	dir, _ := cmd.Flags().GetString("seed")
	if dir == "" {
		if cmd.Flags().Changed("seed") || cmd.Flags().Changed("age-key") {
			return usageError{errors.New("give the directory of a backup with --seed")}
		}
		return nil
	}
	if objects.IsURL(dir) {
		return usageError{errors.New("--seed needs a directory: copy the backup to a disk first")}
	}
	source, err := findRestoreSource(cmd, dir, time.Time{})
	if err != nil {
		return fmt.Errorf("--seed: %w", err)
	}
	out := cmd.ErrOrStderr()
	started, err := in.SeedWith(func() error {
		fmt.Fprintf(out, "Copying mail from the backup of %s.\n", source.taken.Format(time.RFC3339))
		printed := time.Now()
		report, err := offline.Seed(cmd.Context(), in.Config.DataDir, r.Join, source.reader, func(done, total int64) {
			if time.Since(printed) >= 30*time.Second {
				printed = time.Now()
				fmt.Fprintf(out, "  %d of %d messages\n", done, total)
			}
		})
		if err != nil {
			return fmt.Errorf("seed from %s: %w", dir, err)
		}
		res.Seed = &report
		fmt.Fprintf(out, "Copied and verified %d messages.\n", report.Messages-report.Skipped)
		if report.Skipped > 0 {
			fmt.Fprintf(out, "Messages that are missing or damaged in the backup, and will be fetched from the main site: %d.\n", report.Skipped)
		}
		return nil
	})
	if started {
		fmt.Fprintln(out, "The replica is already running, so --seed is ignored.")
	}
	return err
}
