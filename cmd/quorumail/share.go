package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/directory"
)

func shareCommand() *cobra.Command {
	c := &cobra.Command{Use: "share", Short: "Manage shared mailboxes and folder permissions",
		Long: `Manage shared mailboxes and folder permissions. Users see folders that other
users share with them under "Other Users", and shared mailboxes under "Shared".
Mail clients that support IMAP ACL can also share folders.

MAILBOX is an account's address and a folder name, such as
an@example.org/Projects. For a shared mailbox, the address alone means all of
its folders.

WHO is the address of an account or group, or "anyone". Granted by a site
administrator, "anyone" means all accounts. Otherwise it means the accounts in
the owner's domain.

RIGHTS is a string of RFC 4314 letters, or one of:
  read    read messages
  write   also add, flag and delete messages
  all     also create, delete and share subfolders`,
		Example: `  quorumail share add-mailbox sales@example.org Sales   # its mail appears in Shared/Sales
  quorumail share member sales@example.org team@example.org write --send as
  quorumail share add an@example.org/Projects binh@example.org read
  quorumail share remove an@example.org/Projects binh@example.org
  quorumail share list`}
	add := &cobra.Command{Use: "add MAILBOX WHO RIGHTS", Short: "Grant rights on a folder, replacing the grantee's current rights", Args: cobra.ExactArgs(3),
		RunE: func(cmd *cobra.Command, args []string) error {
			deny, _ := cmd.Flags().GetBool("deny")
			warnOfLetters(cmd, args[2])
			return change(cmd, "share.add", admin.ShareRequest{Mailbox: args[0], Who: args[1], Rights: args[2], Deny: deny}, "%s: shared with %s", args[0], args[1])
		}}
	add.Flags().Bool("deny", false, "deny these rights instead, even if a group or \"anyone\" has them")
	list := withJSON(&cobra.Command{Use: "list [ADDRESS]", Short: "List the shared folders of all accounts, or of one", Args: cobra.MaximumNArgs(1), RunE: func(cmd *cobra.Command, args []string) error {
		r := admin.ShareRequest{}
		if len(args) > 0 {
			r.Mailbox = args[0]
		}
		return queryList(cmd, "share.list", r, "MAILBOX WHO RIGHTS DENIED SHARED-AS SEND", func(s admin.Share) []string {
			name := ""
			if s.SharedName != "" {
				name = "Shared/" + s.SharedName
			}
			return []string{s.Mailbox, s.Who, s.Rights, s.Denied, name, s.Send}
		})
	}})
	c.AddCommand(add, list, shareMemberCommand(),
		&cobra.Command{Use: "add-mailbox ADDRESS NAME", Short: "Create a shared mailbox", Args: cobra.ExactArgs(2), RunE: func(cmd *cobra.Command, args []string) error {
			return change(cmd, "share.create", admin.ShareRequest{Mailbox: args[0], Name: args[1]}, "%s: created as Shared/%s", args[0], args[1])
		}},
		&cobra.Command{Use: "remove MAILBOX WHO", Short: "Revoke a grantee's rights on a folder", Args: cobra.ExactArgs(2), RunE: func(cmd *cobra.Command, args []string) error {
			return change(cmd, "share.remove", admin.ShareRequest{Mailbox: args[0], Who: args[1]}, "%s: no longer shared with %s", args[0], args[1])
		}},
		&cobra.Command{Use: "name ADDRESS [NAME]", Short: "Turn an account into a shared mailbox, shown as \"Shared/NAME\"", Args: cobra.RangeArgs(1, 2),
			Long: `Turn an account into a shared mailbox. Users with rights on it see its folders
under "Shared/NAME", and mail to its address is delivered there.

If the account does not exist, it is created without a password. Without NAME,
the shared mailbox becomes a personal account again.`,
			RunE: func(cmd *cobra.Command, args []string) error {
				r, done := admin.ShareRequest{Mailbox: args[0]}, "now a personal account"
				if len(args) > 1 {
					r.Name, done = args[1], fmt.Sprintf("shown as Shared/%s to users with rights on it", args[1])
				}
				return change(cmd, "share.name", r, "%s: %s", args[0], done)
			}})
	return c
}

func shareMemberCommand() *cobra.Command {
	c := &cobra.Command{Use: "member ADDRESS WHO RIGHTS", Short: "Set a member's access to a shared mailbox, and how they may send from it", Args: cobra.ExactArgs(3),
		Long: `Give an account or a group access to all folders of a shared mailbox, or to the
inbox of a personal account. This replaces the member's current rights and send
permission. "quorumail share remove" ends both.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			send, _ := cmd.Flags().GetString("send")
			warnOfLetters(cmd, args[2])
			return change(cmd, "share.member", admin.ShareMemberRequest{Mailbox: args[0], Who: args[1], Rights: args[2], Send: send}, "%s: shared with %s", args[0], args[1])
		}}
	c.Flags().String("send", "", `let the member send from the address: "as" it, or "on-behalf" of it with the member named in Sender`)
	return c
}

// warnOfLetters speaks up about valid ACL letters that may have been meant as a word, such as "rw" or "wipe".
func warnOfLetters(cmd *cobra.Command, rights string) {
	letters, err := directory.NormalizeRights(rights)
	if err == nil && len(rights) > 1 && !strings.Contains(rights, "lr") && !slices.Contains([]string{"read", "write", "all"}, letters) {
		fmt.Fprintf(cmd.ErrOrStderr(), "warning: %q is read as IMAP ACL letters, one right each; the named rights are read, write and all\n", rights)
	}
}
