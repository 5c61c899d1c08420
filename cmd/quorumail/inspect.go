package main

import (
	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
)

func checkCommand() *cobra.Command {
	return &cobra.Command{Use: "check", Short: "Check the consistency of this node's data", Args: cobra.NoArgs, RunE: func(cmd *cobra.Command, _ []string) error {
		return change(cmd, "check", admin.Empty{}, "no inconsistencies found")
	}}
}
