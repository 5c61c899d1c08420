package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
)

func drainCommand() *cobra.Command {
	return withDrainFlags(&cobra.Command{Use: "drain [NODE]", Short: "Move clients and work off a node before maintenance",
		Long: `Drain a node so that it can be stopped safely. NODE is a name or an ID; the
default is this node.

The node reports not ready on /readyz, closes its client ports, hands leadership
and its queue entries to the other nodes, lets running commands finish, and
closes connections as they become idle. It still votes and replicates data. It
stays drained, even after a restart, until you run "quorumail undrain".

The command fails if the other nodes would have no quorum without this node, or if
no other running store node holds all mail.`,
		Example: "  quorumail drain\n  quorumail drain node2 --json",
		RunE: func(cmd *cobra.Command, args []string) error {
			d, err := awaitDrain(cmd, "node.drain", args)
			if err == nil {
				say(cmd, "%[1]s is drained and can be stopped. Sessions closed: %[2]d. Client operations interrupted: %[3]d.\nTo return it to service, run: quorumail undrain %[1]s", d.Node, d.SessionsEnded, d.Cut)
			}
			return err
		}})
}

func undrainCommand() *cobra.Command {
	return withDrainFlags(&cobra.Command{Use: "undrain [NODE]", Short: "Return a drained node to service",
		Long: `Return a drained node to service and wait until it is ready. You can then drain
the next node. NODE is a name or an ID; the default is this node.`,
		Example: "  quorumail undrain\n  quorumail undrain node2",
		RunE: func(cmd *cobra.Command, args []string) error {
			d, err := awaitDrain(cmd, "node.undrain", args)
			if err == nil && d.Role != "" && d.Role != store.RoleStore.String() {
				say(cmd, "%s is back in service as a %s.", d.Node, d.Role)
			} else if err == nil {
				say(cmd, "%s is serving clients.", d.Node)
			}
			return err
		}})
}

func withDrainFlags(c *cobra.Command) *cobra.Command {
	c.Args = cobra.MaximumNArgs(1)
	c.Flags().Duration("timeout", 5*time.Minute, "stop waiting after this long and exit with status 75; the node continues")
	return withJSON(c)
}

// awaitDrain states the wish and waits until the node has followed it.
func awaitDrain(cmd *cobra.Command, method string, args []string) (admin.Drain, error) {
	wish, err := call[admin.Drain](cmd, method, admin.NodeRequest{ID: strings.Join(args, "")})
	if admin.IsUnknownMethod(err) {
		return wish, errors.New("this node runs an older version that does not support drain; restart it instead, and it will hand over its work")
	} else if err != nil {
		return wish, err
	}
	timeout, _ := cmd.Flags().GetDuration("timeout")
	began, d := time.Now(), admin.Drain{}
	err = followNodes(cmd, func(list admin.Nodes) (bool, error) {
		i := slices.IndexFunc(list.Nodes, func(n admin.Node) bool { return n.ID == wish.ID && n.Drain.Drained == wish.Drained })
		if i < 0 {
			return false, fmt.Errorf("%s was drained, undrained or removed by someone else in the meantime", wish.Node)
		}
		said := d.Waiting
		switch d = list.Nodes[i].Drain; {
		case d.Done:
		case time.Since(began) >= timeout, d.Drained && !list.Nodes[i].Alive:
			return false, store.Errorf(store.ErrUnavailable, "%s has not finished yet and will continue as soon as it can: %s", d.Node, d.Waiting)
		case d.Waiting != said && (d.Drained || time.Since(began) > time.Second):
			fmt.Fprintf(cmd.ErrOrStderr(), "waiting for %s: %s\n", d.Node, d.Waiting)
		case d.Waiting != said:
			d.Waiting = said // an undrain that takes a moment needs no word
		}
		return d.Done, nil
	})
	if err == nil && wantsJSON(cmd) {
		err = printJSON(cmd.OutOrStdout(), d)
	}
	return d, err
}

// followNodes shows the members to look until it has seen enough. It outlasts a restart of the node that is asked.
func followNodes(cmd *cobra.Command, look func(admin.Nodes) (enough bool, err error)) error {
	node, err := client(cmd)
	if err != nil {
		return err
	}
	defer node.Close()
	for ctx, heard := cmd.Context(), time.Now(); ; {
		var list admin.Nodes
		if err := node.Call(ctx, "node.list", admin.Empty{}, &list); err == nil {
			heard = time.Now()
			if enough, err := look(list); enough || err != nil {
				return err
			}
		} else if ctx.Err() == nil && (exitCode(err) != exitTryAgain || time.Since(heard) > statusTime) {
			return err
		}
		select {
		case <-ctx.Done():
			return errors.New("stopped waiting; the operation continues, and running the command again shows its progress")
		case <-time.After(250 * time.Millisecond):
		}
	}
}
