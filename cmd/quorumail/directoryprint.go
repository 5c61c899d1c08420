package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/directory/ldapsource"
)

func printSync(cmd *cobra.Command, r admin.SyncReport, dryRun bool) error {
	if len(r.Changes) > 0 && !wantsJSON(cmd) {
		rows := [][]string{{"CHANGE", "ADDRESS", "DETAIL"}}
		for _, c := range r.Changes {
			rows = append(rows, []string{c.Action, c.Address, c.Detail})
		}
		if err := printTable(cmd.OutOrStdout(), rows); err != nil {
			return err
		}
		say(cmd, "")
	}
	changes := fmt.Sprint(len(r.Changes))
	if dryRun {
		changes += " (dry run: nothing was changed; the expected result follows)"
	}
	return showFields(cmd, r, append([][]string{{"changes", changes}}, outcomeFacts(r.SyncOutcome)...))
}

func syncState(o admin.SyncOutcome) string {
	switch {
	case o.Error != "":
		return "cannot be read: " + o.Error
	case o.Held != "":
		return "blocked: " + o.Held
	case len(o.Problems) > 0:
		return "in sync, with problems"
	case o.Accounts == 0:
		return "no user has an address in its domains; look up a user with \"quorumail directory test\""
	}
	return "in sync"
}

func outcomeFacts(o admin.SyncOutcome) [][]string {
	facts := [][]string{{"state", syncState(o)}, {"accounts", fmt.Sprint(o.Accounts)}, {"groups", fmt.Sprint(o.Groups)}}
	settle := ""
	for _, p := range o.Problems {
		facts = append(facts, []string{"problem", strings.TrimPrefix(p.DN+": "+p.Text, ": ")})
		if p.Kind != "" {
			settle = "run \"quorumail directory sync\" with --adopt ADDRESS or --release-address ADDRESS"
		}
	}
	if o.MoreProblems > 0 {
		facts = append(facts, []string{"problem", fmt.Sprintf("%d more; \"quorumail directory sync\" lists them all", o.MoreProblems)})
	}
	return append(facts, []string{"fix", settle})
}

func directoryFacts(d admin.Directory) [][]string {
	facts := append([][]string{{"name", d.Name}}, outcomeFacts(d.SyncOutcome)...)
	if !d.Since.IsZero() {
		facts = append(facts, []string{"unchanged since", d.Since.Local().Format(time.DateTime)})
	}
	for _, s := range d.Servers {
		facts = append(facts, []string{"server", s.URL + ": " + cmp.Or(s.Error, "reachable")})
	}
	for _, s := range ldapsource.Settings() {
		value := d.Settings[s.Name]
		if s.Name == "ca" && value != "" {
			value = "custom (shown by --json)"
		}
		facts = append(facts, []string{cmp.Or(flagAliases["directory"][s.Name], s.Name), value})
	}
	return facts
}

func directoryTestFacts(t admin.DirectoryTest) [][]string {
	facts := [][]string{{"directory", t.Directory}, {"entry", t.DN}, {"name", t.Name}, {"address", t.Address},
		{"aliases", strings.Join(t.Aliases, ", ")}, {"groups", strings.Join(t.Groups, ", ")}}
	if t.QuotaBytes != 0 {
		facts = append(facts, []string{"quota", limitOf(max(t.QuotaBytes, 0), humanSize)})
	}
	for _, p := range t.Problems {
		facts = append(facts, []string{"problem", p})
	}
	if t.OK {
		facts = append(facts, []string{"result", t.Text})
	}
	return facts
}

// accountSource is "" for a local account.
func accountSource(a admin.Account) string {
	if a.Directory == "" {
		return ""
	}
	return "LDAP directory " + a.Directory + map[string]string{admin.DirectoryDisabled: " (disabled there)",
		admin.DirectoryShared: " (shared mailbox: receives mail, no logins)", admin.DirectoryGone: " (no longer listed there)"}[a.DirectoryState]
}

// insertSources puts a column before the rows' last one, if any account comes from a directory, and gives its heading.
func insertSources(list []admin.Account, rows [][]string) (heading string) {
	if !slices.ContainsFunc(list, func(a admin.Account) bool { return a.Directory != "" }) {
		return ""
	}
	for i, a := range list {
		rows[i] = slices.Insert(rows[i], len(rows[i])-1, strings.TrimSuffix(cmp.Or(a.Directory, "local")+":"+a.DirectoryState, ":"))
	}
	return "SOURCE "
}
