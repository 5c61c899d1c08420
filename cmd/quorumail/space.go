package main

import (
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
)

func spaceCommand() *cobra.Command {
	c := withYes(withJSON(&cobra.Command{Use: "space", Short: "Show what uses the disk space, and free it", Args: cobra.NoArgs,
		Long: `Show what uses the disk space of each node, how much can be freed, and how.

--free drops unreferenced message bodies, compacts the stores and truncates the
Raft log on all nodes. It deletes no mail, and returns within a minute. It exits
with status 1 if something, such as a running backup or a node that is down,
kept it from freeing everything.

--purge first deletes permanently the deleted mail and the removed accounts that
are kept for undelete, as "quorumail undelete ADDRESS --purge" does for one
account. It asks for confirmation.`,
		Example: `  quorumail space
  quorumail space --free
  quorumail space --purge --dry-run
  quorumail space --purge --until 3d --yes`,
		RunE: runSpace}))
	f := c.Flags()
	f.Bool("free", false, "free unused space now, without deleting mail")
	f.Bool("purge", false, "permanently delete the mail that is kept for undelete, then free space")
	f.String("until", "", "with --purge: only items deleted before this time: "+pastTimes)
	f.Bool("dry-run", false, "show what would change without changing anything")
	return c
}

func runSpace(cmd *cobra.Command, _ []string) error {
	free, _ := cmd.Flags().GetBool("free")
	purge, _ := cmd.Flags().GetBool("purge")
	dry, _ := cmd.Flags().GetBool("dry-run")
	until, err := pastTime(cmd, "until", 1)
	switch {
	case err != nil:
		return err
	case !purge && !until.IsZero():
		return usageError{errors.New("--until needs --purge")}
	case purge:
		return purgeAndFree(cmd, until, dry)
	case free && !dry:
		return freeSpace(cmd, nil)
	}
	return query(cmd, "space", admin.Empty{}, printSpace)
}

// spaceResult is the JSON output of --free and --purge.
type spaceResult struct {
	Purged []admin.UndeletePlan `json:"purged,omitzero"`
	Nodes  []admin.NodeFreed    `json:"nodes,omitzero"`
}

// purgeAndFree calls the methods of "undelete --purge" for each account, so the same authorisation
// applies, and the audit log has an entry for each account.
func purgeAndFree(cmd *cobra.Command, until time.Time, dry bool) error {
	plans, err := planPurges(cmd, until)
	if err != nil {
		return err
	}
	if err := printPurges(cmd, plans); err != nil {
		return err
	}
	switch {
	case len(plans) == 0:
		say(cmd, "There is no deleted mail to purge.")
	case dry:
		say(cmd, "This permanently deletes %s. Nothing was changed.", purgeSum(plans))
	default:
		if err := confirm(cmd, "This permanently deletes "+purgeSum(plans)); err != nil {
			return err
		}
		for i, p := range plans {
			r := admin.UndeleteRequest{Address: p.Address, ID: p.ID, UpTo: p.UpTo, ItemsUpTo: p.ItemsUpTo, Until: until}
			if plans[i], err = call[admin.UndeletePlan](cmd, "undelete.purge", r); err != nil {
				return fmt.Errorf("purge %s, after %d of %d accounts: %w", p.Address, i, len(plans), err)
			}
		}
		say(cmd, "Permanently deleted %s.", purgeSum(plans))
	}
	if dry {
		return showFields(cmd, spaceResult{Purged: plans}, nil)
	}
	return freeSpace(cmd, plans)
}

func planPurges(cmd *cobra.Command, until time.Time) ([]admin.UndeletePlan, error) {
	kept, err := call[admin.KeptAccounts](cmd, "undelete.list", admin.Empty{})
	if err != nil {
		return nil, err
	}
	plans := []admin.UndeletePlan{}
	for _, a := range kept.Accounts {
		p, err := call[admin.UndeletePlan](cmd, "undelete.purge.preview", admin.UndeleteRequest{Address: a.Address, ID: a.ID, Until: until})
		if err != nil {
			return nil, fmt.Errorf("list the deleted mail of %s: %w", a.Address, err)
		}
		if p.Held {
			say(cmd, "Skipping %s (%s), which is under legal hold.", a.Address, humanSize(a.Bytes))
		} else if !p.Empty() {
			plans = append(plans, p)
		}
	}
	return plans, nil
}

func freeSpace(cmd *cobra.Command, purged []admin.UndeletePlan) error {
	say(cmd, "Freeing space on all nodes. This takes up to a minute.")
	freed, err := call[admin.FreedSpace](cmd, "space.free", admin.Empty{})
	if err != nil {
		return err
	}
	if wantsJSON(cmd) {
		err = printJSON(cmd.OutOrStdout(), spaceResult{Purged: purged, Nodes: freed.Nodes})
	} else {
		err = printFreed(cmd, freed.Nodes)
	}
	for _, n := range freed.Nodes {
		if n.Role == store.RoleReplica.String() && n.Error != "" && n.FreeBeforeBytes == 0 {
			continue // it did not answer, which must not fail the command for the main site
		}
		if err == nil && (n.Error != "" || len(n.Obstacles) > 0) {
			return errors.New("not all space could be freed yet")
		}
	}
	return err
}
