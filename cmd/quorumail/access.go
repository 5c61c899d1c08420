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
	c := &cobra.Command{Use: "session", Short: "Logins at the mail page, and tokens of programs"}
	end := &cobra.Command{Use: "end ADDRESS [ID]", Short: "End one, or all, at once and on all nodes", Args: cobra.RangeArgs(1, 2), RunE: endSessions,
		Example: "  quorumail account session end an@example.org --all"}
	end.Flags().Bool("all", false, "end every session and every token of the account")
	c.AddCommand(withJSON(&cobra.Command{Use: "list ADDRESS", Short: "List them", Args: cobra.ExactArgs(1), RunE: listSessions}), end)
	return c
}

func listSessions(cmd *cobra.Command, args []string) error {
	a, err := call[admin.Access](cmd, "account.access", admin.AccountRequest{Address: args[0]})
	if err != nil {
		return err
	}
	var rows [][]string
	for _, s := range a.Sessions {
		used := "never"
		if !s.LastUsed.IsZero() {
			used = s.LastUsed.Local().Format("2006-01-02 15:04")
		}
		rows = append(rows, []string{s.ID, s.Kind, day(s.Created), used, cmp.Or(s.From, "-"), s.Label})
	}
	return show(cmd, a.Sessions, "ID KIND MADE USED FROM LABEL", rows)
}

func endSessions(cmd *cobra.Command, args []string) error {
	r := admin.AccountRequest{Address: args[0]}
	if len(args) == 2 {
		r.ID = args[1]
	}
	if all, _ := cmd.Flags().GetBool("all"); all == (r.ID != "") {
		return usageError{errors.New("give either an id that \"account session list\" shows, or --all")}
	}
	if _, err := call[admin.Access](cmd, "account.session.end", r); err != nil {
		return err
	}
	say(cmd, "%s: ended", cmp.Or(r.ID, "all sessions and tokens of "+r.Address))
	return nil
}

func secondFactorCommand() *cobra.Command {
	c := &cobra.Command{Use: "second-factor", Short: "Authenticator apps, passkeys and recovery codes",
		Long: "People set second factors up themselves, at the mail page. With one, their mail programs need app passwords."}
	c.AddCommand(
		withJSON(&cobra.Command{Use: "show ADDRESS", Short: "Show those of an account", Args: cobra.ExactArgs(1), RunE: showSecondFactors}),
		withYes(&cobra.Command{Use: "reset ADDRESS", Short: "Remove all of them, for somebody who has lost them", Args: cobra.ExactArgs(1), RunE: resetSecondFactors}))
	return c
}

func showSecondFactors(cmd *cobra.Command, args []string) error {
	a, err := call[admin.Access](cmd, "account.access", admin.AccountRequest{Address: args[0]})
	if err != nil {
		return err
	}
	f, app := a.SecondFactors, "no"
	if f.App {
		app = "yes"
	}
	return showFields(cmd, f, [][]string{{"authenticator app", app}, {"passkeys", cmp.Or(strings.Join(f.Passkeys, ", "), "none")},
		{"recovery codes", strconv.Itoa(f.RecoveryCodes)}})
}

func resetSecondFactors(cmd *cobra.Command, args []string) error {
	if err := confirm(cmd, fmt.Sprintf("The password alone will open %s, and its sessions at the mail page end", args[0])); err != nil {
		return err
	}
	answer, err := call[admin.Access](cmd, "account.second-factor.reset", admin.AccountRequest{Address: args[0]})
	if err != nil {
		return err
	}
	say(cmd, "%s: has no second factor now", args[0])
	for _, s := range answer.RemovedShares {
		say(cmd, "removed its access to %s", plain(s.Mailbox))
	}
	return nil
}
