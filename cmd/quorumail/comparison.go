package main

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/health"
)

func compareReplicasCommand() *cobra.Command {
	return withJSON(&cobra.Command{Use: "compare-replicas", Short: "Compare the data of all nodes now, and rebuild a node that differs", Args: cobra.NoArgs,
		RunE: runCompareReplicas,
		Long: `Run the daily comparison now, and wait for its result. Every node hashes its state
at the same log index. A node that differs from the majority stops serving, keeps
a copy of its state, and copies the state of the others.

The command exits with status 1 if the nodes differ, and with 75 if a voter is
unreachable.`})
}

func runCompareReplicas(cmd *cobra.Command, _ []string) error {
	c, err := call[health.Comparison](cmd, "replicas.compare", admin.Empty{})
	if err == nil && wantsJSON(cmd) {
		err = printJSON(cmd.OutOrStdout(), c)
	}
	switch names := strings.Join(c.Differ, ", "); {
	case err != nil:
		return err
	case c.NoMajority:
		return fmt.Errorf(`the data of %s differs, and no majority agrees: see "quorumail status"`, names)
	case names != "":
		return fmt.Errorf(`the data of %s differs from that of the majority, and is being rebuilt: see "quorumail status"`, names)
	case c.Agreed.IsZero():
		return errors.New("there is nothing to compare: the cluster has only one node, or its data format is too old")
	}
	say(cmd, "All voters have the same data.")
	return nil
}

// printComparisonStatus prints the line of "status" about the comparison of the replicas.
func printComparisonStatus(cmd *cobra.Command, h health.Facts) {
	switch agreed := h.Comparison.Agreed; {
	case len(h.Nodes) < 2:
	case agreed.IsZero():
		say(cmd, "replicas last agreed: not yet")
	default:
		say(cmd, "replicas last agreed: %s ago", health.Age(h.At.Sub(agreed)).EN)
	}
}
