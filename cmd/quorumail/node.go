package main

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
)

func nodeCommand() *cobra.Command {
	c := &cobra.Command{Use: "node", Short: "List, remove, replace or readdress cluster nodes"}
	remove := &cobra.Command{Use: "remove ID", Short: "Remove a node from the cluster permanently", Args: cobra.ExactArgs(1),
		Long: `Remove a node from the cluster permanently, for example after its disk has
failed. Give its ID or its name.

The command waits until a quorum of the remaining nodes holds every message, and
reports what it is waiting for. Interrupt it to cancel the removal. A front end
is removed immediately, and its key is no longer accepted.

To use the machine again, empty its data directory and join it with a new join
token. It gets a new ID.

If a storage node's keys may be compromised, also run "quorumail cluster
rotate-ca" and "quorumail cluster rotate-keys".`,
		RunE: func(cmd *cobra.Command, args []string) error { return removeUntilDone(cmd, args[0]) }}
	remove.Flags().Bool("force", false, "remove the node even if that leaves one copy of older mail, or gives up messages that only this unreachable node has")
	c.AddCommand(nodeListCommand(), remove, nodeAddressCommand(), replaceCommand(), nodeRoleCommand(), moveBodiesCommand())
	return c
}

// removeUntilDone asks again and again: the wish is forgotten when nobody repeats it. A leader that changes meanwhile is asked next.
func removeUntilDone(cmd *cobra.Command, id string) error {
	force, _ := cmd.Flags().GetBool("force")
	said, failures := "", 0
	for {
		res, err := call[admin.Removal](cmd, "node.remove", admin.RemoveRequest{ID: id, Force: force})
		switch {
		case err == nil && res.Done:
			fmt.Fprintf(cmd.OutOrStdout(), "node %s removed\n", id)
			return nil
		case errors.Is(err, store.ErrUnavailable) && failures < 60:
			failures++
			res.Waiting = err.Error()
		case err != nil:
			return err
		default:
			id, failures = res.ID, 0 // from now on by its id: the name is free once it is removed
		}
		if res.Waiting != said {
			said = res.Waiting
			fmt.Fprintf(cmd.ErrOrStderr(), "waiting: %s\n", said)
		}
		select {
		case <-cmd.Context().Done():
			return fmt.Errorf("cancelled while waiting: %s", said)
		case <-time.After(500 * time.Millisecond):
		}
	}
}

func clusterCommand() *cobra.Command {
	c := &cobra.Command{Use: "cluster", Short: "Manage the cluster's identity, certificates and keys"}
	c.AddCommand(certificatesCommand(), rotateCACommand(), supersedeCommand())
	c.AddCommand(&cobra.Command{Use: "rotate-keys", Short: "Rotate the gossip encryption key", Args: cobra.NoArgs, RunE: func(cmd *cobra.Command, _ []string) error {
		return change(cmd, "cluster.rotate-keys", admin.Empty{}, "all nodes use the new gossip key; the old key was deleted")
	}})
	return c
}

func nodeAddressCommand() *cobra.Command {
	c := withJSON(&cobra.Command{Use: "address NODE [HOST:PORT]", Short: "Show or set the address at which other nodes reach a node", Args: cobra.RangeArgs(1, 2),
		Long: `Show or set the address at which other nodes reach NODE, a name or an ID. The
command does not need quorum.

Without HOST:PORT, it shows the addresses that this node tries, and whether NODE
answers. With HOST:PORT, this node and all nodes that it can reach try that
address first.

After an address change, nodes find each other automatically as long as one of
them can still reach another. If all addresses change at once, set the new
cluster.advertise on each node, start the nodes, and run this command on one
node for each of the others.`,
		Example: `  quorumail node address n2
  quorumail node address n2 192.0.2.12:7400
  quorumail node address n2 --reset`,
		RunE: runNodeAddress})
	c.Flags().Bool("reset", false, "clear the address that was set manually")
	return c
}

func runNodeAddress(cmd *cobra.Command, args []string) error {
	r := admin.AddressRequest{ID: args[0]}
	reset, _ := cmd.Flags().GetBool("reset")
	switch {
	case reset && len(args) == 2:
		return usageError{fmt.Errorf("--reset cannot be combined with an address")}
	case reset:
		r.Address = new(string)
	case len(args) == 2:
		r.Address = &args[1]
	}
	return queryFields(cmd, "node.address", r, func(a admin.NodeAddress) [][]string {
		answers := "yes"
		if a.Unreachable != "" {
			answers = "no (retrying): " + a.Unreachable
		}
		return [][]string{{"node", a.Name}, {"id", a.ID}, {"addresses", strings.Join(a.Addresses, ", ")}, {"reachable", answers}}
	})
}
