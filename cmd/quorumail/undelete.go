package main

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
)

func undeleteCommand() *cobra.Command {
	var r admin.UndeleteRequest
	c := withYes(withJSON(&cobra.Command{Use: "undelete [ADDRESS]", Short: "Restore recently deleted mail, events, contacts and accounts", Args: cobra.MaximumNArgs(1),
		Long: `Restore recently deleted messages, folders, events, tasks, contacts and
accounts. Deleted items are retained for the period set in
mailbox.undelete_window. A restored meeting that is not over is sent to its
attendees again.

Without ADDRESS, list the accounts that have deleted items. With ADDRESS, show
what would be restored and ask for confirmation.

You can interrupt the command and run it again. Nothing is restored twice.`,
		Example: `  quorumail undelete
  quorumail undelete an@example.org --dry-run
  quorumail undelete an@example.org --folder INBOX --since 2h
  quorumail undelete an@example.org --only calendars --since 1d
  quorumail undelete an@example.org --as an.old@example.org
  quorumail undelete an@example.org --purge --message-id '<1234@example.net>'`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := completeUndelete(cmd, args, &r); err != nil {
				return err
			}
			if r.Address == "" {
				return listKept(cmd)
			}
			return runUndelete(cmd, r)
		}}))
	f := c.Flags()
	f.StringVar(&r.Address, "account", "", "the account; same as ADDRESS")
	f.StringVar(&r.Folder, "folder", "", "only this folder and its subfolders")
	f.StringVar(&r.Only, "only", "", `only "mail", "calendars" or "contacts"`)
	f.String("since", "", "only items deleted at or after this time: "+pastTimes)
	f.String("until", "", "only items deleted before this time; a date includes the whole day")
	f.StringVar(&r.MessageID, "message-id", "", "only the message with this Message-ID")
	f.BoolVar(&r.Moved, "moved", false, "include messages that have a copy in another folder, and older versions of drafts")
	f.StringVar(&r.As, "as", "", "restore a removed account under this address")
	f.Uint64Var(&r.ID, "id", 0, "account ID from the list, if several accounts have had the address")
	f.Bool("purge", false, "delete the items permanently instead of restoring them")
	f.Bool("dry-run", false, "show what would change without changing anything")
	return c
}

// completeUndelete adds to a request what no flag fills in by itself.
func completeUndelete(cmd *cobra.Command, args []string, r *admin.UndeleteRequest) (err error) {
	// An empty variable in a script must not widen a purge to everything.
	for _, flag := range []string{"account", "folder", "message-id", "as", "only"} {
		if text := givenText(cmd, flag); text != nil && *text == "" {
			return usageError{fmt.Errorf("--%s is empty", flag)}
		}
	}
	if len(args) == 1 {
		if r.Address != "" {
			return usageError{errors.New("give the account either as an argument or with --account, not both")}
		}
		r.Address = args[0]
	}
	if r.Since, err = pastTime(cmd, "since", 0); err != nil {
		return err
	}
	if r.Until, err = pastTime(cmd, "until", 1); err != nil {
		return err
	}
	if r.Address == "" && (*r != admin.UndeleteRequest{} || cmd.Flags().Changed("purge") || cmd.Flags().Changed("yes")) {
		return usageError{errors.New("an account is required; run \"quorumail undelete\" without options to list them")}
	}
	return nil
}

func listKept(cmd *cobra.Command) error {
	kept, err := call[admin.KeptAccounts](cmd, "undelete.list", admin.Empty{})
	if err != nil {
		return err
	}
	if kept.WindowSeconds == 0 {
		say(cmd, "Deleted items are not retained, because mailbox.undelete_window is 0.\n")
	} else {
		say(cmd, "Deleted items are retained for %s. For details of an account, run: quorumail undelete ADDRESS --dry-run\n", humanSpan(time.Duration(kept.WindowSeconds)*time.Second))
	}
	var rows [][]string
	for _, a := range kept.Accounts {
		state := "exists"
		if a.Removed {
			state = "removed"
		}
		if a.Held {
			state += ", legal hold"
		}
		rows = append(rows, []string{a.Address, fmt.Sprint(a.ID), state, fmt.Sprint(a.Messages), humanSize(a.Bytes), a.Last.Local().Format(time.DateTime), strconv.Itoa(a.Items)})
	}
	return show(cmd, kept, "ACCOUNT ID STATE MESSAGES SIZE LAST-DELETED EVENTS-AND-CONTACTS", rows)
}

func runUndelete(cmd *cobra.Command, r admin.UndeleteRequest) error {
	method, does, did := "undelete.restore", "This restores", "restored"
	if purge, _ := cmd.Flags().GetBool("purge"); purge {
		method, does, did = "undelete.purge", "This permanently deletes", "permanently deleted"
	}
	p, err := call[admin.UndeletePlan](cmd, method+".preview", r)
	if err != nil {
		return err
	}
	if err := printDeletions(cmd, p); err != nil {
		return err
	}
	switch dry, _ := cmd.Flags().GetBool("dry-run"); {
	case p.Held && method == "undelete.purge":
		return fmt.Errorf("%s is under legal hold, so its deleted items cannot be deleted permanently; see: quorumail legal-hold list", p.Address)
	case p.Empty():
		say(cmd, "%s: there is nothing to be %s", p.Address, did)
	case dry:
		say(cmd, "%s %s. Nothing was changed.", does, undeleteSum(p))
	case p.Taken:
		return fmt.Errorf("the address %s is in use: choose another with --as", p.Address)
	default:
		if err := confirm(cmd, does+" "+undeleteSum(p)); err != nil {
			return err
		}
		r.ID, r.UpTo, r.ItemsUpTo = p.ID, p.UpTo, p.ItemsUpTo
		if p, err = call[admin.UndeletePlan](cmd, method, r); err != nil {
			return err
		}
		say(cmd, "%s: %s %s", p.Address, did, undeleteSum(p))
		if method == "undelete.purge" && p.Messages > 0 {
			say(cmd, "The nodes free the disk space within a minute, unless a backup is running. To check, run: quorumail space")
		}
	}
	return errors.Join(showFields(cmd, p, nil), sayRefused(cmd, p.Refused))
}

// printDeletions shows a plan to people.
func printDeletions(cmd *cobra.Command, p admin.UndeletePlan) error {
	var rows [][]string
	for _, d := range p.Deletions {
		name := plain(d.Folder)
		if d.Whole {
			name += " (with the folder)"
		}
		rows = append(rows, []string{d.First.Local().Format(time.DateTime), strconv.Itoa(d.Messages), humanSize(d.Bytes), name})
	}
	if len(rows) > 0 && !wantsJSON(cmd) {
		if err := show(cmd, nil, "DELETED MESSAGES SIZE FOLDER", append(rows, nil)); err != nil {
			return err
		}
	}
	if len(p.Items) > 0 && !wantsJSON(cmd) {
		rows := rowsOf(p.Items, func(d admin.DeletedItems) []string {
			return []string{d.First.Local().Format(time.DateTime), strconv.Itoa(d.Count), d.Kind, plain(d.Collection)}
		})
		if err := show(cmd, nil, "DELETED ITEMS KIND FROM", append(rows, nil)); err != nil {
			return err
		}
	}
	note := func(applies bool, format string, args ...any) {
		if applies {
			say(cmd, format, args...)
		}
	}
	note(p.Held, "The account is under legal hold: its deleted items do not expire.")
	note(p.Unlisted > 0, "Older rows that are included but not shown: %d.", p.Unlisted)
	note(p.Skipped > 0, "Skipped because they were moved, replaced or already restored: %s (see --moved).", plural(p.Skipped, "message", "messages"))
	note(p.Recalled > 0, "Skipped because they were recalled: %s (--message-id restores one).", plural(p.Recalled, "message", "messages"))
	note(p.SkippedItems > 0, "Events and contacts that are skipped because the account has them again: %d.", p.SkippedItems)
	note(p.Namesake != 0, "A removed account previously had this address. To restore it, select it with --id %d and give it another address with --as.", p.Namesake)
	note(p.Taken, "The address %s is now in use by another account or alias.", p.Address)
	note(p.Suspended, "The account is restored as suspended. To activate it, run: quorumail account set %s --suspended=false", p.Address)
	note(p.OverQuota, "The account will be over quota. It receives no new mail until you raise the quota or mail is deleted.")
	return nil
}

func undeleteSum(p admin.UndeletePlan) string {
	var parts []string
	if p.Account {
		parts = append(parts, "the account")
	}
	if p.Folders > 0 {
		parts = append(parts, plural(p.Folders, "folder", "folders"))
	}
	if p.Events > 0 {
		parts = append(parts, plural(p.Events, "event or task", "events and tasks"))
	}
	if p.Contacts > 0 {
		parts = append(parts, plural(p.Contacts, "contact", "contacts"))
	}
	return strings.Join(append(parts, plural(p.Messages, "message", "messages")), ", ") + " (" + humanSize(p.Bytes) + ")"
}
