package main

import (
	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
)

func supersedeCommand() *cobra.Command {
	return withYes(&cobra.Command{Use: "supersede", Short: "Stop the nodes of the cluster that this node was recovered from", Args: cobra.NoArgs,
		Long: `Confirm that this recovered node replaces its former cluster. Former members that
it reaches, now or later, stop serving mail.

You need this only if the node's cluster address changed with the recovery.
Former members that find it at its old address stop automatically.

Never run this command in a rehearsal.`,
		Example: "  quorumail cluster supersede",
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := confirm(cmd, "All nodes of the former cluster will stop serving mail"); err != nil {
				return err
			}
			return change(cmd, "cluster.supersede", admin.Empty{}, `former members stop when this node reaches them; "quorumail status" lists those that are running`)
		}})
}
