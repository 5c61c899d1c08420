package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/node/offline"
)

func secureCommand() *cobra.Command {
	c := withJSON(&cobra.Command{Use: "secure ADDRESS", Short: "Revoke all access to a compromised account", Args: cobra.ExactArgs(1), RunE: secureAccount,
		Long: `Revoke all access to an account immediately, on all nodes, and print what was
revoked: the password, app passwords, sessions, tokens, 2FA, push subscriptions,
shared folders and calendars, calendar links, forwarding, scripts that redirect
or notify, automatic Bcc and Reply-To addresses, the auto-reply, scheduled mail,
unsent invitations, and mail that waits for approval. No stored mail is deleted.
It is safe to run again.

The user cannot log in until you set a new password. An LDAP account is
suspended instead: reset its password in the directory, then lift the
suspension.`,
		Example: "  quorumail account secure an@example.org\n  quorumail account passwd an@example.org"})
	c.Flags().BoolP("yes", "y", false, "accepted for scripts; the command never asks")
	return c
}

func secureAccount(cmd *cobra.Command, args []string) error {
	return query(cmd, "account.secure", admin.SecureRequest{Address: args[0]}, printSecured)
}

func printSecured(cmd *cobra.Command, s admin.Secured) error {
	if len(s.Ended) == 0 {
		say(cmd, "%s: there was no access to revoke.", s.Address)
	} else {
		say(cmd, "%s: closed all connections and revoked:", s.Address)
		rows := [][]string{{"KIND", "NAME", "TO"}}
		for _, p := range s.Ended {
			rows = append(rows, []string{kindName(p), plain(cmp.Or(p.Name, "-")), plain(cmp.Or(strings.Join(p.To, ", "), "-"))})
		}
		if err := printTable(cmd.OutOrStdout(), rows); err != nil {
			return err
		}
	}
	say(cmd, "\nTo restore the user's access:")
	if s.Directory == "" {
		say(cmd, "  quorumail account passwd %s", s.Address)
	} else {
		say(cmd, "  reset the password in the directory %s (the account is suspended, because the old one would still work)", s.Directory)
	}
	if slices.ContainsFunc(s.Ended, func(p admin.AccessPath) bool { return p.Kind == "single_sign_on" }) {
		say(cmd, "  secure the user at the identity provider, then: quorumail oidc unbind %s", s.Address)
	}
	if s.Suspended {
		say(cmd, "  quorumail account set %s --suspended=false", s.Address)
	}
	say(cmd, "To see and reverse what the intruder changed:\n  quorumail account rollback %s --since TIME", s.Address)
	say(cmd, "If this is an administrator, webhooks and other accounts' tokens that it created still work. To find them:\n"+
		"  quorumail webhook list\n  quorumail audit --since TIME --limit 0")
	return nil
}

func kindName(p admin.AccessPath) string { return strings.ReplaceAll(p.Kind, "_", " ") }

func sayRestoredAccess(cmd *cobra.Command, paths offline.RestoredAccess) {
	if len(paths.Ended) > 0 {
		say(cmd, "Revoked, because they may have been revoked after the backup was taken:")
		sayPathsByKind(cmd, paths.Ended)
	}
	if len(paths.Restored) > 0 {
		say(cmd, "Restored as of the backup, even if they were changed or revoked later:")
		sayPathsByKind(cmd, paths.Restored)
		say(cmd, "Suspensions and admin roles are also as of the backup. For each account that was compromised since, run \"quorumail account secure\".")
	}
}

// sayPathsByKind prints one line for each kind in a list that is ordered by kind.
func sayPathsByKind(cmd *cobra.Command, paths []admin.AccessPath) {
	const maxNamed = 10
	for len(paths) > 0 {
		var names []string
		count := 0
		for ; count < len(paths) && paths[count].Kind == paths[0].Kind; count++ {
			if p := paths[count]; count < maxNamed {
				names = append(names, plain(strings.Join(strings.Fields(fmt.Sprint(p.Account, " ", p.Name, " ", strings.Join(p.To, " "))), " ")))
			}
		}
		if count > maxNamed {
			names = append(names, "and more, which --json lists")
		}
		say(cmd, "  %s: %d (%s)", kindName(paths[0]), count, strings.Join(names, "; "))
		paths = paths[count:]
	}
}
