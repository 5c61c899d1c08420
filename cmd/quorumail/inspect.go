package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
)

func checkCommand() *cobra.Command {
	return &cobra.Command{Use: "check", Short: "Check the consistency of this node's data", Args: cobra.NoArgs, RunE: func(cmd *cobra.Command, _ []string) error {
		if _, err := call[admin.Empty](cmd, "check", admin.Empty{}); err != nil {
			return err
		}
		fmt.Fprintln(cmd.OutOrStdout(), "no inconsistencies found")
		return nil
	}}
}
