package main

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
)

// listReport is what an import of a list prints.
type listReport struct {
	admin.ListReport
	PasswordsFile string `json:"passwords_file,omitempty"`
}

func (r listReport) hasWork() bool { return r.Created+r.Changed+r.Strengthening > 0 }

// printPlan puts what needs attention last, where a long list does not push it off the screen.
func (r listReport) printPlan(cmd *cobra.Command) error {
	rows := [][]string{{"LINE", "ACTION", "ADDRESS", "DETAILS"}}
	for _, l := range r.Lines {
		if l.Action == admin.ListCreate || l.Action == admin.ListChange {
			rows = append(rows, []string{strconv.Itoa(l.Line), l.Action, l.Address, listDetails(l)})
		}
	}
	if len(rows) > 1 && !wantsJSON(cmd) {
		if err := printTable(cmd.OutOrStdout(), append(rows, nil)); err != nil {
			return err
		}
	}
	r.printRefusals(cmd, nil)
	if len(r.Columns) > 0 {
		say(cmd, "columns: %s", strings.Join(r.Columns, ", "))
	}
	if len(r.Ignored) > 0 {
		say(cmd, "ignored columns: %q", r.Ignored)
	}
	say(cmd, "%d to create, %d to change, %d unchanged, %d rejected", r.Created, r.Changed, r.Unchanged, r.Refused)
	return nil
}

func listDetails(l admin.ListLine) string {
	details := l.Name + strings.Join(l.Targets, ", ")
	if l.Password != "" {
		details += " (" + l.Password + " password)"
	}
	if len(l.Changes) > 0 {
		details += " (changes " + strings.Join(l.Changes, ", ") + ")"
	}
	return strings.TrimSpace(details)
}

// printRefusals leaves out those that a preview has named.
func (r listReport) printRefusals(cmd *cobra.Command, named []admin.ListLine) {
	for i, l := range r.Lines {
		if l.Action == admin.ListRefuse && (i >= len(named) || named[i].Problem != l.Problem) {
			say(cmd, "line %d: %s", l.Line, strings.TrimPrefix(l.Address+": "+l.Problem, ": "))
		}
	}
}

// conclude says what came of it; the error is for lines that were refused.
func (r listReport) conclude(cmd *cobra.Command) error {
	switch {
	case wantsJSON(cmd):
		r.Passwords = nil // they go into their file alone
		if err := printJSON(cmd.OutOrStdout(), r); err != nil {
			return err
		}
	case r.Applied:
		say(cmd, "done: %d created, %d changed", r.Created, r.Changed)
	case r.hasWork():
		say(cmd, "nothing was changed; add --yes to import the list")
	}
	if r.Strengthening > 0 {
		say(cmd, "%d passwords will be rehashed at full strength in the background after the import; if the node stops before that, import the list again", r.Strengthening)
	}
	if r.Refused > 0 {
		return fmt.Errorf("%d of %d entries cannot be imported", r.Refused, len(r.Lines))
	}
	return nil
}
