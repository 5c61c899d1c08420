package main

import (
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
)

func replaceCommand() *cobra.Command {
	c := withJSON(&cobra.Command{Use: "replace OLD", Short: "Replace a node with a new machine, or with the same machine and an empty disk", Args: cobra.ExactArgs(1),
		Long: `Replace the node OLD, a name or an ID. The command prints a join token for the
new machine and waits until that has copied all mail and become a voter. OLD is
then drained, if it is still running, and removed. The new node gets the role of
OLD: store node, witness or replica.

The new node may reuse the name of OLD, and also its address if OLD is down.

The replacement continues if you interrupt the command. Run it again to see the
progress. With --json, it prints one line for each step.`,
		Example: "  quorumail node replace node2\n  quorumail node replace node2 --cancel",
		RunE:    runReplace})
	c.Flags().Bool("no-wait", false, "print the join token or the current progress, and exit")
	c.Flags().Bool("cancel", false, "cancel the replacement and keep OLD")
	return c
}

func runReplace(cmd *cobra.Command, args []string) error {
	method := "node.replace"
	if cancel, _ := cmd.Flags().GetBool("cancel"); cancel {
		method = "node.replace.cancel"
	}
	last, err := call[admin.Replacement](cmd, method, admin.NodeRequest{ID: args[0]})
	if err != nil {
		return err
	}
	noWait, _ := cmd.Flags().GetBool("no-wait")
	if err := printReplacement(cmd, last); err != nil || noWait || last.Step == admin.StepCancelled {
		return err
	}
	said, saidAt := last.Waiting, time.Now()
	return followNodes(cmd, func(list admin.Nodes) (done bool, err error) {
		i := slices.IndexFunc(list.Replacements, func(r admin.Replacement) bool { return r.OldID == last.OldID })
		if i < 0 {
			return false, fmt.Errorf("%s was not replaced: the replacement was cancelled, the join token expired, or the new node was removed", last.Old)
		}
		r := list.Replacements[i]
		if r.Step != last.Step {
			err = printReplacement(cmd, r)
		}
		if r.Waiting != said && r.Waiting != "" && (time.Since(saidAt) >= waitingEvery || withoutFigures(r.Waiting) != withoutFigures(said)) {
			said, saidAt = r.Waiting, time.Now()
			fmt.Fprintf(cmd.ErrOrStderr(), "waiting: %s\n", r.Waiting)
		}
		if last = r; r.Step == admin.StepRemoving && r.OldID == list.Self {
			fmt.Fprintf(cmd.ErrOrStderr(), "This node is being removed and cannot report completion. Before you shut it down, confirm on another node with: quorumail node replace %s\n", r.OldID)
			return true, err
		}
		return r.Step == admin.StepDone, err
	})
}

// waitingEvery is how often a reason for waiting is printed of which only the figures change.
const waitingEvery = 10 * time.Second

func withoutFigures(text string) string {
	return strings.Join(strings.FieldsFunc(text, unicode.IsDigit), "")
}

func printReplacement(cmd *cobra.Command, r admin.Replacement) error {
	switch {
	case wantsJSON(cmd):
		return printJSON(cmd.OutOrStdout(), r)
	case r.Token != "":
		say(cmd, "Within a day, run this on the machine that replaces %s. Its data directory must be empty.\n\n    quorumail join %s\n", r.Old, r.Token)
	case r.Step == admin.StepCopying && r.Role == store.RoleWitness.String():
		say(cmd, "%s has joined and is catching up.", r.New)
	case r.Step == admin.StepCopying:
		say(cmd, "%s has joined and is copying mail.", r.New)
	case r.Step == admin.StepRemoving && r.Role == store.RoleWitness.String():
		say(cmd, "%s is voting as a witness. The old node is being removed.", r.New)
	case r.Step == admin.StepRemoving && r.Role == store.RoleReplica.String():
		say(cmd, "%s has copied all mail. The old replica is being removed.", r.New)
	case r.Step == admin.StepRemoving:
		say(cmd, "%s has copied all mail and is a voter. The old node is being removed.", r.New)
	case r.Step == admin.StepDone:
		say(cmd, "%s (%s) has replaced %s (%s), which was removed permanently.", r.New, r.NewID, r.Old, r.OldID)
	case r.Step == admin.StepCancelled:
		say(cmd, "The replacement of %s was cancelled. A machine that uses the join token, or has already used it, becomes an additional node.", r.Old)
	}
	return nil
}
