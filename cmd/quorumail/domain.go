package main

import (
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
)

const policiesDeleted = ", and its retention rules and other policies will be deleted"

func domainCommand() *cobra.Command {
	c := &cobra.Command{Use: "domain", Short: "Manage mail domains"}
	add := &cobra.Command{Use: "add DOMAIN", Short: "Add a domain and accept mail for it", Args: cobra.ExactArgs(1),
		Example: "  quorumail domain add example.org\n  quorumail domain add müller.example\n  quorumail domain add example.com --alias-of example.org",
		RunE:    changeDomain("domain.add", "added")}
	set := &cobra.Command{Use: "set DOMAIN", Short: "Set a domain's catch-all address, or suspend the domain", Args: cobra.ExactArgs(1),
		Example: "  quorumail domain set example.org --catch-all an@example.org\n  quorumail domain set example.org --catch-all \"\"\n  quorumail domain set example.org --suspended",
		RunE: func(cmd *cobra.Command, args []string) error {
			if !cmd.Flags().Changed("catch-all") && !cmd.Flags().Changed("suspended") {
				return usageError{fmt.Errorf("nothing to change: give --catch-all or --suspended")}
			}
			return changeDomain("domain.set", "updated")(cmd, args)
		}}
	for _, cmd := range []*cobra.Command{add, set} {
		cmd.Flags().String("catch-all", "", "address that receives mail for unknown recipients; \"\" for none")
		cmd.Flags().Bool("suspended", false, "defer all mail for the domain, so that senders retry later")
	}
	add.Flags().String("alias-of", "", "add an alias domain: every address of this existing domain also works at the new one")
	remove := withYes(&cobra.Command{Use: "remove DOMAIN", Short: "Remove a domain; remove its accounts, aliases, groups and alias domains first", Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			sayIfHeld(cmd, args[0], "Its removed accounts are kept until the hold is released.")
			if err := confirm(cmd, fmt.Sprintf("Mail for %s will be rejected", args[0])+policiesDeleted); err != nil {
				return err
			}
			return changeDomain("domain.remove", "removed")(cmd, args)
		}})
	c.AddCommand(add, set, remove, domainQuotaCommand(), domainBrandCommand(),
		withJSON(&cobra.Command{Use: "list", Short: "List domains", Args: cobra.NoArgs, RunE: func(cmd *cobra.Command, _ []string) error {
			return queryList(cmd, "domain.list", admin.Empty{}, domainHeader, domainRow)
		}}),
		withJSON(&cobra.Command{Use: "show DOMAIN", Short: "Show a domain", Args: cobra.ExactArgs(1), RunE: func(cmd *cobra.Command, args []string) error {
			return queryRow(cmd, "domain.show", admin.DomainRequest{Name: args[0]}, domainHeader, domainRow)
		}}))
	return c
}

func changeDomain(method, done string) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		r := admin.DomainRequest{Name: args[0]}
		r.CatchAll = ifChanged(cmd, "catch-all", cmd.Flags().GetString)
		r.Suspended = ifChanged(cmd, "suspended", cmd.Flags().GetBool)
		r.AliasOf, _ = cmd.Flags().GetString("alias-of") // only "add" has the flag
		return change(cmd, method, r, "%s: %s", args[0], done)
	}
}

const domainHeader = "DOMAIN ACCOUNTS STATE CATCH-ALL"

func domainRow(d admin.Domain) []string {
	catchAll := d.CatchAll
	if d.AliasOf != "" {
		catchAll = "(alias of " + d.AliasOf + ")"
	}
	return []string{d.Name, strconv.Itoa(d.Accounts), activeOrSuspended(d.Suspended), catchAll}
}
