package main

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
)

func rollbackCommand() *cobra.Command {
	c := withYes(withJSON(&cobra.Command{Use: "rollback ADDRESS --since TIME", Short: "Reverse what an intruder did in an account", Args: cobra.ExactArgs(1), RunE: rollBackAccount,
		Long: `Show, and then reverse, the account's deletions, moves, folder renames, filters,
forwarding, auto-reply and shares since a time. Also list the mail that the
account has sent since then. Mail that arrived meanwhile stays.

The user's own changes since that time are reversed too. A rollback does not
lock the intruder out: run "quorumail account secure" first.

You can interrupt the command and run it again.`,
		Example: `  quorumail account secure an@example.org
  quorumail account rollback an@example.org --since 2d --dry-run
  quorumail account rollback an@example.org --since "2026-03-01 08:30"`}))
	c.Flags().String("since", "", "when the break-in began: "+pastTimes)
	c.Flags().Bool("dry-run", false, "show what would change without changing anything")
	return c
}

func rollBackAccount(cmd *cobra.Command, args []string) error {
	since, err := pastTime(cmd, "since", 0)
	if err != nil {
		return err
	}
	if since.IsZero() {
		return usageError{errors.New("--since is required: give the time at which the break-in began")}
	}
	r := admin.RollbackRequest{Address: args[0], Since: since}
	p, err := call[admin.Rollback](cmd, "account.rollback.preview", r)
	if err != nil {
		return err
	}
	if err := printRollback(cmd, p); err != nil {
		return err
	}
	sum := func(p admin.Rollback) string {
		return plural(len(p.Changes)+p.Unlisted, "change", "changes") + " of " + p.Address
	}
	switch dry, _ := cmd.Flags().GetBool("dry-run"); {
	case len(p.Changes) == 0:
		say(cmd, "%s: there is nothing to reverse.", p.Address)
	case dry:
		say(cmd, "This reverses %s. Nothing was changed.", sum(p))
	default:
		if err := confirm(cmd, "This reverses "+sum(p)); err != nil {
			return err
		}
		if p, err = call[admin.Rollback](cmd, "account.rollback", r); err != nil {
			return err
		}
		if len(p.Failed) == 0 {
			say(cmd, "Reversed %s.", sum(p))
		}
	}
	say(cmd, "A rollback does not change passwords or end sessions. If you have not done so, run: quorumail account secure %s", p.Address)
	return errors.Join(showFields(cmd, p, nil), reportFailedChanges(cmd, p.Failed))
}

func changeRow(c admin.RollbackChange) []string {
	count := "-"
	if c.Count > 0 {
		count = strconv.Itoa(c.Count)
	}
	cell := func(text string) string { return plain(cmp.Or(text, "-")) }
	return []string{strings.ReplaceAll(c.Kind, "_", " "), cell(c.Name), cell(c.Who), count, cell(c.Now), cell(c.Before)}
}

func printRollback(cmd *cobra.Command, p admin.Rollback) error {
	say(cmd, "%s has sent %s since %s.", p.Address, plural(p.SentCount, "message", "messages"), p.Since.Local().Format(time.DateTime))
	err := errors.Join(
		printSection(cmd, "SENT QUEUE-ID CLIENT MESSAGE-ID RECIPIENTS", rowsOf(p.Sent, func(m admin.SentMessage) []string {
			const maxNamed = 5
			to := strings.Join(m.Recipients[:min(len(m.Recipients), maxNamed)], ", ")
			if m.RecipientCount > maxNamed {
				to += fmt.Sprintf(" and %d more", m.RecipientCount-maxNamed)
			}
			return []string{m.Time.Local().Format(time.DateTime), m.QueueID, cmp.Or(m.Client, "-"), plain(cmp.Or(m.MessageID, "-")), plain(to)}
		})),
		printSection(cmd, "CHANGE NAME WITH COUNT NOW RESTORED-TO", rowsOf(p.Changes, changeRow)))
	if more := p.Unlisted + p.SentCount - len(p.Sent); more > 0 {
		say(cmd, "Rows that are included but not shown: %d.", more)
	}
	for _, m := range p.Incomplete {
		say(cmd, "Incomplete: %s", plain(m.Text))
	}
	return err
}

func reportFailedChanges(cmd *cobra.Command, failed []admin.RollbackChange) error {
	if len(failed) == 0 {
		return nil
	}
	rows := rowsOf(failed, func(c admin.RollbackChange) []string { return append(changeRow(c), plain(c.Error)) })
	return errors.Join(printSection(cmd, "FAILED NAME WITH COUNT NOW EARLIER REASON", rows),
		fmt.Errorf("%s could not be reversed; all others were", plural(len(failed), "change", "changes")))
}
