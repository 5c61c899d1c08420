package main

import (
	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/internal/resource"
	"github.com/quorumail/quorumail/ops/admin"
)

// twoFactorPolicyCommands returns the subcommands of "account 2fa" that make 2FA mandatory.
func twoFactorPolicyCommands() []*cobra.Command {
	r := resourceNamed("two-factor")
	require := r.command(r.Set, func(cmd *cobra.Command, args []string, request resource.Values) error { // it needs no flag
		return change(cmd, r.Set.Method, request, "%s: two-factor authentication is required", args[0])
	})
	r.showDefault(require, "grace-days")
	require.Long = `Require 2FA. SCOPE is "site", a domain, the address of a group or an account,
or a role: role:admin, role:site-admin, role:domain-admin, role:helpdesk or
role:auditor.

Users are reminded during the grace period. Afterwards their password leads
only to the 2FA setup, and their mail clients need app passwords.`
	require.Example = `  quorumail account 2fa require example.org --grace-days 30
  quorumail account 2fa require role:admin --grace-days 0`
	return []*cobra.Command{require,
		withJSON(&cobra.Command{Use: "pending", Short: "List the accounts that must still set up 2FA", Args: cobra.NoArgs,
			RunE: func(cmd *cobra.Command, _ []string) error {
				return queryList(cmd, "two-factor.pending", admin.Empty{}, "ADDRESS DEADLINE OVERDUE", func(p admin.TwoFactorPending) []string {
					return []string{p.Address, p.Deadline.Local().Format("2006-01-02 15:04"), yesOrNo(p.Overdue)}
				})
			}})}
}
