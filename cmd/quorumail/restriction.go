package main

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
)

const restrictionColumns = "SCOPE KIND SENDS RECEIVES PROTOCOLS NETWORKS EXEMPT"

func restrictionCommand() *cobra.Command {
	c := &cobra.Command{Use: "restriction", Short: "Restrict external mail, protocols and networks of accounts",
		Long: `Restrict what accounts may do. A SCOPE is the address of an account or a group,
a domain, or "site". Every restriction that covers an account applies to it;
use --exempt for exceptions.`,
		Example: `  quorumail restriction set interns@example.org --internal-only
  quorumail restriction set sales@example.org --approvers an@example.org
  quorumail restriction set example.org --networks 192.0.2.0/24 --any-network webmail
  quorumail restriction set binh@example.org --protocols webmail
  quorumail restriction show binh@example.org`}
	c.AddCommand(
		withJSON(&cobra.Command{Use: "list", Short: "List the restrictions", Args: cobra.NoArgs,
			RunE: func(cmd *cobra.Command, _ []string) error {
				return queryList(cmd, "restriction.list", admin.Empty{}, restrictionColumns, restrictionRow)
			}}),
		withJSON(&cobra.Command{Use: "show ADDRESS", Short: "Show the combined restrictions of an account", Args: cobra.ExactArgs(1), RunE: showRestrictions}))
	return c
}

func restrictionRow(r admin.Restriction) []string {
	networks := joinedOr(r.Networks, "all")
	if len(r.Networks) > 0 && len(r.AnyNetwork) > 0 {
		networks += " (any for " + strings.Join(r.AnyNetwork, ", ") + ")"
	}
	return []string{r.Scope, r.Kind, sendingText(r.SendInternalOnly, r.NeedsApproval, r.Approvers), receivingText(r.ReceiveInternalOnly),
		joinedOr(r.Protocols, "all"), networks, strings.Join(r.Exempt, ", ")}
}

func joinedOr(list []string, empty string) string {
	if len(list) == 0 {
		return empty
	}
	return strings.Join(list, ", ")
}

func sendingText(internalOnly, needsApproval bool, approvers []string) string {
	switch {
	case internalOnly:
		return "internal only"
	case needsApproval:
		return "external after approval by " + joinedOr(approvers, "an administrator")
	}
	return "to anyone"
}

func receivingText(internalOnly bool) string {
	if internalOnly {
		return "internal only"
	}
	return "from anyone"
}

func showRestrictions(cmd *cobra.Command, args []string) error {
	return query(cmd, "restriction.show", admin.AccountRestrictionsRequest{Address: args[0]}, func(cmd *cobra.Command, a admin.AccountRestrictions) error {
		err := showFields(cmd, a, [][]string{{"Sends", sendingText(a.SendInternalOnly, a.NeedsApproval, a.Approvers)},
			{"Receives", receivingText(a.ReceiveInternalOnly)}, {"Protocols", joinedOr(a.Protocols, "none")}})
		if err != nil || len(a.Restrictions) == 0 {
			return err
		}
		say(cmd, "\nAll of these restrictions apply:")
		return show(cmd, a, restrictionColumns, rowsOf(a.Restrictions, restrictionRow))
	})
}
