package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
)

func routePendingCommand() *cobra.Command {
	return withJSON(&cobra.Command{Use: "pending [ADDRESS|DOMAIN]...", Short: "Split delivery: keep sending the mail of existing accounts to the old server",
		Long: `With split delivery, mail for unknown addresses goes to the old server. This
command does the same for accounts that exist here but whose users have not
moved yet. A domain stands for all of its current accounts.

Without arguments, it lists these accounts, and the targets of aliases and groups
that exist only on the old server.`,
		Example: "  quorumail route pending example.org\n  quorumail route pending",
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) > 0 {
				return setMoved(cmd, admin.MovedRequest{Names: args, Pending: true}, "goes to the old server")
			}
			return queryList(cmd, "route.pending", admin.Empty{}, "ADDRESS", func(address string) []string { return []string{address} })
		}})
}

func routeMovedCommand() *cobra.Command {
	return withJSON(&cobra.Command{Use: "moved ADDRESS|DOMAIN...", Short: "Split delivery: deliver the mail of pending accounts here from now on",
		Example: "  quorumail route moved an@example.org binh@example.org", Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return setMoved(cmd, admin.MovedRequest{Names: args}, "is delivered here")
		}})
}

func setMoved(cmd *cobra.Command, r admin.MovedRequest, where string) error {
	return query(cmd, "route.moved", r, func(cmd *cobra.Command, res admin.MovedResult) error {
		say(cmd, "new mail for %s %s", plural(res.Accounts, "account", "accounts"), where)
		return nil
	})
}

// warnOfPending names the addresses that a domain's split delivery still sends to the old server.
func warnOfPending(cmd *cobra.Command, domain string) {
	pending, err := call[[]string](cmd, "route.pending", admin.Empty{})
	if err != nil {
		return // a node of an older release has no split delivery, and the removal reports any other error
	}
	pending = slices.DeleteFunc(pending, func(address string) bool { return admin.DomainOf(address) != admin.DomainOf(domain) })
	if len(pending) > 0 {
		fmt.Fprintf(cmd.ErrOrStderr(), "warning: mail for %s still goes to the old server: %s\n"+
			"Without the route, pending accounts get their mail here, and addresses that do not exist here get none.\n",
			plural(len(pending), "address", "addresses"), strings.Join(pending, ", "))
	}
}
