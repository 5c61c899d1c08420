package main

import (
	"errors"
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
	r.printNotes(cmd)
	r.printRefusals(cmd, nil)
	r.printWarnings(cmd)
	if len(r.Sheets) > 1 {
		say(cmd, "sheet: %s", r.Sheet)
	}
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
	if l.Suspended {
		details += " (suspended)"
	}
	if l.Password != "" {
		details += " (" + l.Password + " password)"
	}
	if len(l.Changes) > 0 {
		details += " (changes " + strings.Join(l.Changes, ", ") + ")"
	}
	return strings.TrimSpace(details)
}

// printNotes prints each note once, because an export often has the same note on every line.
func (r listReport) printNotes(cmd *cobra.Command) {
	const maxNamed = 10
	for _, note := range r.Notes {
		say(cmd, "note: %s", note)
	}
	var notes []string
	lines := map[string][]string{}
	for _, l := range r.Lines {
		for _, note := range l.Notes {
			if lines[note] == nil {
				notes = append(notes, note)
			}
			lines[note] = append(lines[note], strconv.Itoa(l.Line))
		}
	}
	for _, note := range notes {
		switch numbers := lines[note]; {
		case len(numbers) == 1:
			say(cmd, "note: %s (line %s)", note, numbers[0])
		case len(numbers) <= maxNamed:
			say(cmd, "note: %s (lines %s)", note, strings.Join(numbers, ", "))
		default:
			say(cmd, "note: %s (lines %s and %d more; --json lists all)", note, strings.Join(numbers[:maxNamed], ", "), len(numbers)-maxNamed)
		}
	}
}

func (r listReport) printWarnings(cmd *cobra.Command) {
	for _, l := range r.Lines {
		for _, warning := range l.Warnings {
			say(cmd, "warning: line %d: %s: %s", l.Line, l.Address, warning)
		}
	}
	for _, warning := range r.Warnings {
		say(cmd, "warning: %s", warning)
	}
}

// printRefusals leaves out those that a preview has named.
func (r listReport) printRefusals(cmd *cobra.Command, named []admin.ListLine) {
	for i, l := range r.Lines {
		if l.Action == admin.ListRefuse && (i >= len(named) || named[i].Problem != l.Problem) {
			say(cmd, "line %d: %s", l.Line, strings.TrimPrefix(l.Address+": "+l.Problem, ": "))
		}
	}
}

// conclude says what came of it; the error is for anything that was refused or is in doubt.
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
	var failures []string
	if r.Refused > 0 {
		failures = append(failures, fmt.Sprintf("%d of %d entries cannot be imported", r.Refused, len(r.Lines)))
	}
	if r.Doubtful > 0 {
		failures = append(failures, fmt.Sprintf("%d of %d entries have warnings", r.Doubtful, len(r.Lines)))
	}
	if len(r.Warnings) > 0 {
		failures = append(failures, fmt.Sprintf("warnings about the file: %d", len(r.Warnings)))
	}
	if len(failures) > 0 {
		return errors.New(strings.Join(failures, "; "))
	}
	return nil
}
