package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
)

func shareCommand() *cobra.Command {
	c := &cobra.Command{Use: "share", Short: "Shared mailboxes: who may do what with whose",
		Long: `Shared mailboxes: who may do what with whose. People see what others share with them below "Other Users", and mailboxes of the office, which belong
to nobody, below "Shared". Mail clients that know rights (ACL) can share mailboxes, too.

A MAILBOX is the address of its account and its name, such as an@example.org/Projects. Of an account that is nobody's the address alone means
all its mailboxes. WHO is the address of an account or a group, or "anyone": all accounts of the site if a site administrator grants it, otherwise those of
the owner's domain. RIGHTS are "read", "write" (read, and put in, flag and delete messages), "all" (also
make and delete mailboxes below, and share them), or letters as in RFC 4314.`,
		Example: `  quorumail share name sales@example.org Sales            mail to sales@example.org lands in Shared/Sales
  quorumail share add sales@example.org team@example.org write
  quorumail share add an@example.org/Projects binh@example.org read
  quorumail share remove an@example.org/Projects binh@example.org
  quorumail share list`}
	add := &cobra.Command{Use: "add MAILBOX WHO RIGHTS", Short: "Give somebody rights, instead of those that he has there", Args: cobra.ExactArgs(3),
		RunE: func(cmd *cobra.Command, args []string) error {
			deny, _ := cmd.Flags().GetBool("deny")
			return callShare(cmd, "share.add", admin.ShareRequest{Mailbox: args[0], Who: args[1], Rights: args[2], Deny: deny}, "shared with "+args[1])
		}}
	add.Flags().Bool("deny", false, "take these rights from him, also where a group or \"anyone\" has them")
	list := withJSON(&cobra.Command{Use: "list [ADDRESS]", Short: "List what is shared, of all accounts or of one", Args: cobra.MaximumNArgs(1), RunE: func(cmd *cobra.Command, args []string) error {
		r := admin.ShareRequest{}
		if len(args) > 0 {
			r.Mailbox = args[0]
		}
		shares, err := call[[]admin.Share](cmd, "share.list", r)
		if err != nil {
			return err
		}
		var rows [][]string
		for _, s := range shares {
			name := ""
			if s.SharedName != "" {
				name = "Shared/" + s.SharedName
			}
			rows = append(rows, []string{s.Mailbox, s.Who, s.Rights, s.Denied, name})
		}
		return show(cmd, shares, "MAILBOX WHO RIGHTS DENIED BELOW", rows)
	}})
	c.AddCommand(add, list,
		&cobra.Command{Use: "remove MAILBOX WHO", Short: "Take all rights back", Args: cobra.ExactArgs(2), RunE: func(cmd *cobra.Command, args []string) error {
			return callShare(cmd, "share.remove", admin.ShareRequest{Mailbox: args[0], Who: args[1]}, "shared with "+args[1]+" no more")
		}},
		&cobra.Command{Use: "name ADDRESS [NAME]", Short: "Make an account nobody's, and its mailboxes the office's, below \"Shared/NAME\"", Args: cobra.RangeArgs(1, 2),
			Long: `Makes an account nobody's: its mailboxes are the office's, and people see those that are shared with them below "Shared/NAME". Mail to its address lands there.
If there is no such account, it is made, without a password. Without NAME it is a person's account again.`,
			RunE: func(cmd *cobra.Command, args []string) error {
				r, done := admin.ShareRequest{Mailbox: args[0]}, "a person's account"
				if len(args) > 1 {
					r.Name, done = args[1], fmt.Sprintf("shown as Shared/%s to those with whom it is shared", args[1])
				}
				return callShare(cmd, "share.name", r, done)
			}})
	return c
}

func callShare(cmd *cobra.Command, method string, r admin.ShareRequest, done string) error {
	if _, err := call[admin.Empty](cmd, method, r); err != nil {
		return err
	}
	say(cmd, "%s: %s", r.Mailbox, done)
	return nil
}
