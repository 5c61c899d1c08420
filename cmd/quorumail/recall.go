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

func recallCommand() *cobra.Command {
	var r admin.RecallRequest
	c := withYes(withJSON(&cobra.Command{Use: "recall", Short: "Remove a message from all mailboxes, such as phishing", Args: cobra.NoArgs,
		Long: `Remove the matching messages from every folder of every account, and stop the
copies that wait in the queue or the quarantine. A message must match all
options that you give. The command shows the matches and asks for confirmation.

A recall can be undone for 30 days. It does not block messages that arrive
later: add a rule with "quorumail policy" for that.`,
		Example: `  quorumail recall --message-id '<1234@example.net>' --dry-run
  quorumail recall --sender billing@example.net --since 2d
  quorumail recall --subject 'Your password expires today'
  quorumail recall list
  quorumail recall undo 3`,
		RunE: func(cmd *cobra.Command, _ []string) error { return runRecall(cmd, r) }}))
	f := c.Flags()
	f.StringVar(&r.MessageID, "message-id", "", "the Message-ID")
	f.StringVar(&r.Sender, "sender", "", "the address in From, or the envelope sender; @example.org for a whole domain")
	f.StringVar(&r.Subject, "subject", "", "the whole subject, in any letter case")
	f.String("since", "", "only messages received at or after this time: "+pastTimes)
	f.Bool("dry-run", false, "show what would change without changing anything")
	c.AddCommand(
		withJSON(&cobra.Command{Use: "list", Short: "List recent recalls", Args: cobra.NoArgs, RunE: listRecalls, Example: "  quorumail recall list"}),
		withYes(withJSON(&cobra.Command{Use: "undo ID", Short: "Restore the messages that a recall removed", Args: cobra.ExactArgs(1), RunE: undoRecall,
			Example: "  quorumail recall undo 3"})))
	return c
}

func runRecall(cmd *cobra.Command, r admin.RecallRequest) (err error) {
	// An empty variable in a script must not widen the recall.
	for _, flag := range []string{"message-id", "sender", "subject"} {
		if text := givenText(cmd, flag); text != nil && *text == "" {
			return usageError{fmt.Errorf("--%s is empty", flag)}
		}
	}
	if r == (admin.RecallRequest{}) {
		return usageError{errors.New("give --message-id, --sender or --subject")}
	}
	if r.Since, err = pastTime(cmd, "since", 0); err != nil {
		return err
	}
	p, err := call[admin.RecallPlan](cmd, "recall.preview", r)
	if err != nil {
		return err
	}
	if err := printRecallPlan(cmd, p); err != nil {
		return err
	}
	if dry, _ := cmd.Flags().GetBool("dry-run"); dry && !p.Empty() {
		say(cmd, "This recalls %s. Nothing was changed.", recallSum(p))
		return showFields(cmd, p, nil)
	}
	if !p.Empty() {
		if err := confirm(cmd, "This recalls "+recallSum(p)); err != nil {
			return err
		}
		if p, err = call[admin.RecallPlan](cmd, "recall.run", r); err != nil {
			return err
		}
	}
	if p.Empty() {
		say(cmd, "No message matches.")
	} else {
		say(cmd, "Recalled %s.\nTo undo this within %s, run: quorumail recall undo %d", recallSum(p), plural(int(p.UndoSeconds/86400), "day", "days"), p.ID)
	}
	return showFields(cmd, p, nil)
}

func recallSum(p admin.RecallPlan) string {
	return fmt.Sprintf("%s: %s in %s (%d read), %d queued, %d already deleted", plural(p.MessageCount, "message", "messages"),
		plural(p.Copies, "copy", "copies"), plural(p.AccountCount, "account", "accounts"), p.Read, p.Queued, p.Deleted)
}

// printSection prints a table for people, followed by an empty line. It prints nothing without rows.
func printSection(cmd *cobra.Command, header string, rows [][]string) error {
	if len(rows) == 0 || wantsJSON(cmd) {
		return nil
	}
	return show(cmd, nil, header, append(rows, nil))
}

func printRecallPlan(cmd *cobra.Command, p admin.RecallPlan) error {
	err := errors.Join(
		printSection(cmd, "RECEIVED COPIES FROM SUBJECT MESSAGE-ID", rowsOf(p.Messages, func(m admin.RecalledMessage) []string {
			return []string{m.Received.Local().Format(time.DateTime), strconv.Itoa(m.Copies), plain(m.From), plain(m.Subject), plain(m.MessageID)}
		})),
		printSection(cmd, "ACCOUNT COPIES READ", rowsOf(p.Accounts, func(a admin.RecalledAccount) []string {
			return []string{a.Address, strconv.Itoa(a.Copies), strconv.Itoa(a.Read)}
		})))
	if more := p.MessageCount - len(p.Messages) + p.AccountCount - len(p.Accounts); more > 0 {
		say(cmd, "Rows that are included but not shown: %d.", more)
	}
	if len(p.Protected) > 0 {
		say(cmd, "Only a site administrator can recall mail from: %s.", strings.Join(p.Protected, ", "))
	}
	if p.Unchecked > 0 {
		say(cmd, "Not checked, because the header cannot be read at the moment: %s.", plural(p.Unchecked, "message", "messages"))
	}
	return err
}

func listRecalls(cmd *cobra.Command, _ []string) error {
	return queryList(cmd, "recall.list", admin.Empty{}, "ID TIME BY RETAINED UNDO MATCHES", func(r admin.Recall) []string {
		undo := "until " + r.Until.Local().Format(time.DateTime)
		if !r.Undone.IsZero() {
			undo = "undone"
		} else if r.Retained == 0 {
			undo = "-"
		}
		var criteria []string
		for _, c := range [][2]string{{"message-id", r.Request.MessageID}, {"sender", r.Request.Sender}, {"subject", r.Request.Subject}} {
			if c[1] != "" {
				criteria = append(criteria, c[0]+" "+plain(c[1]))
			}
		}
		return []string{fmt.Sprint(r.ID), r.Time.Local().Format(time.DateTime), plain(cmp.Or(r.By, "-")), strconv.Itoa(r.Retained), undo, strings.Join(criteria, "; ")}
	})
}

func undoRecall(cmd *cobra.Command, args []string) error {
	id, err := strconv.ParseUint(args[0], 10, 64)
	if err != nil {
		return usageError{fmt.Errorf("%q is not the ID of a recall: see quorumail recall list", args[0])}
	}
	if err := confirm(cmd, fmt.Sprintf("This returns the messages of recall %d to their recipients", id)); err != nil {
		return err
	}
	return query(cmd, "recall.undo", admin.RecallUndoRequest{ID: id}, func(cmd *cobra.Command, done admin.RecallUndone) error {
		say(cmd, "Restored %s.", plural(done.Restored, "copy", "copies"))
		if done.Left > 0 {
			say(cmd, "Left, because their accounts were removed: %d. Restore the accounts with \"quorumail undelete\", then run this command again.", done.Left)
		}
		return nil
	})
}
