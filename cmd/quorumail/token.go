package main

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
)

func tokenCommand() *cobra.Command {
	c := &cobra.Command{Use: "token", Short: "Manage API tokens for scripts and remote administration",
		Example: `  quorumail token add monitoring --read-only
  quorumail token add hr --domain example.org --methods account,group --expires 365d > hr.token
  quorumail account list --admin-url https://mail.example.org --admin-token-file hr.token
  quorumail token revoke hr`}
	c.AddCommand(tokenAddCommand(), withJSON(&cobra.Command{Use: "list", Short: "List API tokens", Args: cobra.NoArgs, RunE: runTokenList}),
		tokenRevokeCommand())
	return c
}

func tokenRevokeCommand() *cobra.Command {
	return withJSON(&cobra.Command{Use: "revoke NAME|ID", Short: "Revoke an API token immediately on all nodes", Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return queryFields(cmd, "token.revoke", admin.RevokeRequest{Name: args[0]}, func(t admin.Token) [][]string {
				return [][]string{{"revoked", t.Name}}
			})
		}})
}

func tokenAddCommand() *cobra.Command {
	r, expires := admin.TokenRequest{}, ""
	c := withJSON(&cobra.Command{Use: "add NAME", Short: "Create an API token; it is shown only once", Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			for flag, values := range map[string][]string{"domain": r.Domains, "methods": r.Families} {
				if cmd.Flags().Changed(flag) && len(values) == 0 { // as from a script's variable that is not set
					return usageError{fmt.Errorf("--%s is empty: omit it to allow all", flag)}
				}
			}
			r.Name = args[0]
			if r.ValidSeconds, err = validSeconds(expires); err != nil {
				return err
			}
			return query(cmd, "token.add", r, func(cmd *cobra.Command, t admin.Token) error {
				fmt.Fprintf(cmd.ErrOrStderr(), "Save this token now: it will not be shown again. Scope: %s. Expires: %s.\n", scopeText(t.Scope), tokenExpiry(t))
				_, err = fmt.Fprintln(cmd.OutOrStdout(), t.Secret)
				return err
			})
		}})
	c.Flags().BoolVar(&r.ReadOnly, "read-only", false, "do not allow changes or mail export")
	c.Flags().StringSliceVar(&r.Domains, "domain", nil, "limit the token to this domain; can be repeated")
	c.Flags().StringSliceVar(&r.Families, "methods", nil, "limit the token to these API methods or method families, such as account,queue.list")
	c.Flags().StringVar(&expires, "expires", "90d", "lifetime of the token, such as 12h or 365d, or \"never\"")
	return c
}

func validSeconds(expires string) (int64, error) {
	if expires == "never" {
		return -1, nil
	}
	d, err := store.ParseDuration(expires)
	if err != nil || d < time.Second {
		return 0, usageError{fmt.Errorf("--expires: invalid duration %q; use a form such as 12h or 365d, or never", expires)}
	}
	return int64(d / time.Second), nil
}

func tokenExpiry(t admin.Token) string {
	if t.Expires.IsZero() {
		return "never"
	}
	return t.Expires.Local().Format(time.DateTime)
}

func runTokenList(cmd *cobra.Command, _ []string) error {
	return queryList(cmd, "token.list", admin.Empty{}, "ID NAME SCOPE CREATED-BY EXPIRES PROBLEM", func(t admin.Token) []string {
		return []string{t.ID, t.Name, tokenScopeText(t), t.Maker, tokenExpiry(t), t.Trouble}
	})
}

func openAPICommand() *cobra.Command {
	c := &cobra.Command{Use: "openapi", Short: "Print the OpenAPI description of the admin API", Args: cobra.NoArgs,
		Example: "  quorumail openapi > quorumail.json",
		RunE: func(cmd *cobra.Command, _ []string) error {
			description, err := call[json.RawMessage](cmd, "openapi", admin.Empty{})
			if err != nil {
				return err
			}
			enc := json.NewEncoder(cmd.OutOrStdout())
			if !wantsJSON(cmd) {
				enc.SetIndent("", "  ")
			}
			return enc.Encode(description)
		}}
	c.Flags().Bool("json", false, "print compact JSON on one line")
	return c
}
