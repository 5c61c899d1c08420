package main

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
)

func sessionCommand() *cobra.Command {
	c := &cobra.Command{Use: "session", Short: "Manage webmail sessions and access tokens"}
	end := &cobra.Command{Use: "revoke ADDRESS [ID]", Short: "Revoke one session or all sessions, on all nodes", Args: cobra.RangeArgs(1, 2), RunE: endSessions,
		Example: "  quorumail account session revoke an@example.org --all"}
	end.Flags().Bool("all", false, "revoke all sessions and tokens of the account")
	c.AddCommand(withJSON(&cobra.Command{Use: "list ADDRESS", Short: "List an account's sessions and tokens", Args: cobra.ExactArgs(1), RunE: listSessions}), end)
	return c
}

func listSessions(cmd *cobra.Command, args []string) error {
	a, err := call[admin.Access](cmd, "account.access", admin.AccountRequest{Address: args[0]})
	if err != nil {
		return err
	}
	return showSessions(cmd, a.Sessions)
}

func showSessions(cmd *cobra.Command, sessions []admin.Session) error {
	var rows [][]string
	for _, s := range sessions {
		used := "never"
		if !s.LastUsed.IsZero() {
			used = s.LastUsed.Local().Format("2006-01-02 15:04")
		}
		rows = append(rows, []string{s.ID, s.Kind, day(s.Created), used, cmp.Or(s.From, "-"), s.Label})
	}
	return show(cmd, sessions, "ID KIND CREATED LAST-USED FROM LABEL", rows)
}

func endSessions(cmd *cobra.Command, args []string) error {
	r := admin.AccountRequest{Address: args[0]}
	if len(args) == 2 {
		r.ID = args[1]
	}
	if all, _ := cmd.Flags().GetBool("all"); all == (r.ID != "") {
		return usageError{errors.New("give either a session ID (see \"quorumail account session list\") or --all")}
	}
	if _, err := call[admin.Access](cmd, "account.session.end", r); err != nil {
		return err
	}
	say(cmd, "%s: revoked", cmp.Or(r.ID, "all sessions and tokens of "+r.Address))
	return nil
}

func unlockCommand() *cobra.Command {
	return &cobra.Command{Use: "unlock ADDRESS", Short: "Clear an account's failed logins, so that the user can log in at once", Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return change(cmd, "account.unlock", admin.AccountRequest{Address: args[0]}, "%s: unlocked", args[0])
		}}
}

func secondFactorCommand() *cobra.Command {
	c := &cobra.Command{Use: "2fa", Short: "Show, reset or require two-factor authentication (2FA)",
		Long: `Show, reset or require two-factor authentication (2FA): authenticator apps,
passkeys and recovery codes.

Users set up 2FA themselves in webmail. Once it is on, their mail clients need
app passwords.`}
	c.AddCommand(
		withJSON(&cobra.Command{Use: "show ADDRESS", Short: "Show an account's 2FA methods", Args: cobra.ExactArgs(1), RunE: showSecondFactors}),
		withYes(&cobra.Command{Use: "reset ADDRESS", Short: "Remove all 2FA methods of a user who has lost them", Args: cobra.ExactArgs(1), RunE: resetSecondFactors}))
	c.AddCommand(twoFactorPolicyCommands()...)
	return c
}

func showSecondFactors(cmd *cobra.Command, args []string) error {
	a, err := call[admin.Access](cmd, "account.access", admin.AccountRequest{Address: args[0]})
	if err != nil {
		return err
	}
	f := a.SecondFactors
	rows := [][]string{{"authenticator app", yesOrNo(f.App)}, {"passkeys", cmp.Or(strings.Join(f.Passkeys, ", "), "none")},
		{"recovery codes", strconv.Itoa(f.RecoveryCodes)}}
	if f.Required {
		rows = append(rows, []string{"required", "yes"})
	}
	return showFields(cmd, f, rows)
}

func resetSecondFactors(cmd *cobra.Command, args []string) error {
	if err := confirm(cmd, fmt.Sprintf("This turns off two-factor authentication for %s and revokes its webmail sessions", args[0])); err != nil {
		return err
	}
	answer, err := call[admin.Access](cmd, "account.second-factor.reset", admin.AccountRequest{Address: args[0]})
	if err != nil {
		return err
	}
	say(cmd, "%s: two-factor authentication reset", args[0])
	for _, s := range answer.RemovedShares {
		say(cmd, "removed its access to %s", plain(s.Mailbox))
	}
	return nil
}
