package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
)

func importStatusCommand() *cobra.Command {
	return withJSON(&cobra.Command{Use: "status", Short: "Show the migrations that were started in the admin UI", Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return query(cmd, "migration.list", admin.Empty{}, showMigrations)
		}})
}

func importStopCommand() *cobra.Command {
	return withJSON(&cobra.Command{Use: "stop ADDRESS...", Short: "Stop migrations that were started in the admin UI", Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, addresses []string) error {
			if _, err := call[admin.Empty](cmd, "migration.stop", admin.MigrationSelection{Accounts: addresses}); err != nil {
				return err
			}
			return query(cmd, "migration.list", admin.Empty{}, showMigrations)
		}})
}

func showMigrations(cmd *cobra.Command, all []admin.Migration) error {
	var rows [][]string
	for _, m := range all {
		failure := "-"
		if m.Failure != nil {
			failure = m.Failure.Error
		}
		rows = append(rows, []string{m.Address, m.Request.Server, m.State, fmt.Sprintf("%d/%d", m.Done, m.Total), fmt.Sprint(m.Failed), failure})
	}
	return show(cmd, all, "ACCOUNT SERVER STATE MESSAGES FAILED ERROR", rows)
}
