package main

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
)

func nodeRoleCommand() *cobra.Command {
	c := withJSON(&cobra.Command{Use: "role NODE store|witness", Short: "Turn a witness into a store node, or a store node into a witness", Args: cobra.ExactArgs(2),
		Long: `Change the role of NODE, a name or an ID, while the cluster is running. The node
restarts automatically in its new role.

A witness that becomes a store node opens its client ports and copies all mail.
The command fails if a port is in use or the disk is too small.

A store node that becomes a witness is drained first. It then deletes its search
index and its copy of all older mail. The command fails unless two other store
nodes hold all mail. Until the drain has finished, "quorumail undrain NODE"
cancels the change.

The change continues if you interrupt the command. Run it again to see the
progress.`,
		Example: "  quorumail node role node3 store\n  quorumail node role node1 witness",
		RunE:    runNodeRole})
	c.Flags().Bool("no-wait", false, "start the change and exit")
	return c
}

func runNodeRole(cmd *cobra.Command, args []string) error {
	change, err := call[admin.RoleChange](cmd, "node.role", admin.RoleRequest{ID: args[0], Role: args[1]})
	if admin.IsUnknownMethod(err) {
		return errors.New("this node runs an older version that does not support witnesses: upgrade the cluster first")
	} else if err != nil {
		return err
	}
	if noWait, _ := cmd.Flags().GetBool("no-wait"); !noWait {
		if err := awaitRoleChange(cmd, change); err != nil {
			return err
		}
		change.Done = true
	}
	switch {
	case wantsJSON(cmd):
		return printJSON(cmd.OutOrStdout(), change)
	case !change.Done:
		say(cmd, "The role of %s is changing to %s.", change.Node, change.Role)
	case change.Role == store.RoleStore.String():
		say(cmd, "%s is a store node and holds all mail. Add it to DNS: \"quorumail dns\" prints the records.", change.Node)
	default:
		say(cmd, "%s is a %s and serves no clients. Remove it from DNS and from any load balancer.", change.Node, change.Role)
	}
	return nil
}

func awaitRoleChange(cmd *cobra.Command, want admin.RoleChange) error {
	var said string
	var quiet time.Time // a restart passes through several states within a second or two
	return followNodes(cmd, func(list admin.Nodes) (done bool, err error) {
		i := slices.IndexFunc(list.Nodes, func(n admin.Node) bool { return n.ID == want.ID })
		if i < 0 || list.Nodes[i].RoleChange == nil && list.Nodes[i].Role != want.Role {
			return false, fmt.Errorf("the role of %s was not changed: the change was cancelled, or the node was removed", want.Node)
		}
		n, waiting := list.Nodes[i], list.Nodes[i].Drain.Waiting
		if n.RoleChange == nil && n.Drain.Done {
			return true, nil
		} else if n.RoleChange != nil && n.Alive {
			waiting = n.RoleChange.Waiting
		}
		if waiting != said && waiting != "" && time.Now().After(quiet) {
			fmt.Fprintf(cmd.ErrOrStderr(), "waiting for %s: %s\n", want.Node, waiting)
			said, quiet = waiting, time.Now().Add(2*time.Second)
		}
		return false, nil
	})
}
