package main

import (
	"cmp"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
)

func nodeListCommand() *cobra.Command {
	return withJSON(&cobra.Command{Use: "list", Short: "List the nodes and their roles", Args: cobra.NoArgs,
		Long: `List the members of the cluster. The role of a node is "store", "witness" or
"replica". The command does not need quorum.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			list, err := call[admin.Nodes](cmd, "node.list", admin.Empty{})
			if err != nil {
				return err
			}
			return show(cmd, list, "NODE ID ADDRESS ROLE VOTER VERSION STATE", rowsOf(list.Nodes, nodeRow))
		}})
}

func nodeRow(n admin.Node) []string {
	state := "not ready"
	switch {
	case !n.Alive:
		state = "unreachable"
	case n.Drain.Drained:
		state = "drained"
	case n.Ready || n.Serves: // an older version says only the latter
		state = "ready"
	}
	return []string{n.Name, n.ID, n.Address, roleText(n.Role), strconv.FormatBool(n.Voter), cmp.Or(n.Program, "-"), state}
}
