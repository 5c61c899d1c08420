package main

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
)

// aliasWords are what differs between the two: both send an address's mail to others, but a group is kept and listed as one.
type aliasWords struct{ article, plural, short, example string }

var aliasKinds = map[string]aliasWords{
	"alias": {"an alias", "aliases", "Manage aliases: additional addresses for local or external recipients", "  quorumail alias add info@example.org an@example.org\n  quorumail alias set info@example.org binh@example.org"},
	"group": {"a group", "groups", "Manage groups: addresses that deliver to all members", "  quorumail group add team@example.org an@example.org binh@example.org\n  quorumail group set team@example.org --add chi@example.org --remove an@example.org"},
}

// aliasCommand is for aliases and for groups.
func aliasCommand(kind string) *cobra.Command {
	article := aliasKinds[kind].article
	c := &cobra.Command{Use: kind, Short: aliasKinds[kind].short, Example: aliasKinds[kind].example}
	add := &cobra.Command{Use: "add ADDRESS TARGET...", Short: "Create " + article, Args: cobra.MinimumNArgs(2), Example: aliasKinds[kind].example, RunE: changeAlias(kind+".add", "created")}
	set := &cobra.Command{Use: "set ADDRESS [TARGET...]", Short: "Change " + article + "; targets given as arguments replace the current ones", Args: cobra.MinimumNArgs(1), Example: aliasKinds[kind].example,
		RunE: func(cmd *cobra.Command, args []string) error {
			f := cmd.Flags()
			if len(args) == 1 && !f.Changed("add") && !f.Changed("remove") && !f.Changed("description") {
				return usageError{fmt.Errorf("nothing to change: give the targets, --add, --remove or --description")}
			}
			return changeAlias(kind+".set", "updated")(cmd, args)
		}}
	set.Flags().StringSlice("add", nil, "add this target and keep the others")
	set.Flags().StringSlice("remove", nil, "remove this target and keep the others")
	takeAddresses(set.Flags(), "add", "remove")
	for _, cmd := range []*cobra.Command{add, set} {
		cmd.Flags().String("description", "", "free-text description")
	}
	remove := withYes(&cobra.Command{Use: "remove ADDRESS", Short: "Remove " + article, Args: cobra.ExactArgs(1), RunE: func(cmd *cobra.Command, args []string) error {
		effect := fmt.Sprintf("Mail for %s will be rejected", args[0])
		if kind == "group" {
			effect += policiesDeleted
		}
		if err := confirm(cmd, effect); err != nil {
			return err
		}
		return changeAlias(kind+".remove", "removed")(cmd, args)
	}})
	c.AddCommand(add, set, remove,
		withJSON(&cobra.Command{Use: "list", Short: "List " + aliasKinds[kind].plural, Args: cobra.NoArgs, RunE: func(cmd *cobra.Command, _ []string) error {
			return queryList(cmd, kind+".list", admin.Empty{}, aliasHeader, aliasRow)
		}}),
		withJSON(&cobra.Command{Use: "show ADDRESS", Short: "Show " + article, Args: cobra.ExactArgs(1), RunE: func(cmd *cobra.Command, args []string) error {
			return queryRow(cmd, kind+".show", admin.AliasRequest{Address: args[0]}, aliasHeader, aliasRow)
		}}))
	if kind == "alias" {
		c.AddCommand(importAliasesCommand(), listExportCommand(kind, "aliases, groups and catch-alls"))
	}
	return c
}

func changeAlias(method, done string) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		r := admin.AliasRequest{Address: args[0], Targets: addressArgs(args[1:])}
		f := cmd.Flags()
		r.Description = ifChanged(cmd, "description", f.GetString)
		r.Add, _ = f.GetStringSlice("add") // Only "set" has these two flags.
		r.Remove, _ = f.GetStringSlice("remove")
		made, err := call[admin.Alias](cmd, method, r)
		if err != nil {
			return err
		}
		say(cmd, "%s: %s", args[0], done)
		if len(made.Elsewhere) > 0 { // a domain that is mistyped looks like another system
			say(cmd, "forwards mail to external addresses: %s", strings.Join(made.Elsewhere, ", "))
		}
		return nil
	}
}

const aliasHeader = "ADDRESS TARGETS DESCRIPTION"

func aliasRow(a admin.Alias) []string {
	return []string{a.Address, strings.Join(a.Targets, ","), a.Description}
}
