package main

import (
	"errors"
	"slices"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
)

func accountTokenCommand() *cobra.Command {
	c := &cobra.Command{Use: "token", Short: "Manage the API tokens with which applications send mail",
		Long: `Manage an account's API tokens. An application uses a token to send mail by
HTTPS (POST /api/v1/send). For tokens of the admin API, see "quorumail token".`}
	c.AddCommand(addAccountTokenCommand(),
		withJSON(&cobra.Command{Use: "list ADDRESS", Short: "List an account's API tokens", Args: cobra.ExactArgs(1), RunE: listAccountTokens}),
		&cobra.Command{Use: "revoke ADDRESS ID", Aliases: []string{"remove", "delete"}, Short: `Revoke an API token; "list" shows the IDs`,
			Args: cobra.ExactArgs(2), RunE: revokeAccountToken})
	return c
}

func addAccountTokenCommand() *cobra.Command {
	var r admin.AccountTokenRequest
	c := withJSON(&cobra.Command{Use: "add ADDRESS LABEL", Short: "Create a send-only API token; it is shown only once", Args: cobra.ExactArgs(2),
		Example: `  quorumail account token add shop@example.org "web shop"`,
		RunE: func(cmd *cobra.Command, args []string) error {
			r.Address, r.Label = args[0], args[1]
			return queryRow(cmd, "account.token.add", r, "ID TOKEN", func(t admin.AccountToken) []string { return []string{t.ID, t.Secret} })
		}})
	c.Flags().BoolVar(&r.FullAccess, "full-access", false, "also let the token read and change mail, calendars and contacts")
	return c
}

func listAccountTokens(cmd *cobra.Command, args []string) error {
	a, err := call[admin.Access](cmd, "account.access", admin.AccountRequest{Address: args[0]})
	if err != nil {
		return err
	}
	return showSessions(cmd, slices.DeleteFunc(a.Sessions, func(s admin.Session) bool { return s.Kind == "browser" }))
}

func revokeAccountToken(cmd *cobra.Command, args []string) error {
	if args[1] == "" { // the method would revoke all sessions and tokens
		return usageError{errors.New(`the token ID is empty: see "quorumail account token list"`)}
	}
	return endSessions(cmd, args)
}
