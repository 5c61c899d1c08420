package main

import (
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
)

func queueCommand() *cobra.Command {
	c := &cobra.Command{Use: "queue", Short: "Inspect and manage the mail queue",
		Long: `Inspect and manage the mail queue. All commands work on any node.

A message is queued only if it cannot be delivered immediately. Each recipient
is a separate entry in one of three queues:
  in       waiting for filtering
  local    waiting for a local account that is over quota or suspended
  remote   waiting for delivery to a remote server`}
	c.AddCommand(queueListCommand(), queueSummaryCommand(), queueShowCommand(), queueActCommand("retry", "Retry delivery now"),
		queueActCommand("hold", "Put messages on hold until they are released"), queueActCommand("release", "Release held messages and skip further filtering"),
		queueActCommand("bounce", "Stop delivery and send bounces to the senders"), queueActCommand("delete", "Delete messages without sending bounces"), queueFlushCommand())
	return c
}

// queueFlags are those that choose entries.
func queueFlags(c *cobra.Command) {
	f := c.Flags()
	f.String("queue", "", "only this queue: in, local or remote")
	f.String("sender", "", "only mail from this sender, such as '*@example.org'; * is a wildcard, <> the null sender")
	f.String("account", "", "only mail submitted by this account, with any sender address")
	f.String("recipient", "", "only mail for this recipient; * is a wildcard")
	f.String("domain", "", "only recipients in this domain")
	f.String("older-than", "", "only mail older than this, such as 30m, 1h or 2d")
	if f.Lookup("reason") == nil {
		f.String("reason", "", "only entries whose REASON contains this text, ignoring case and diacritics")
	}
	f.Bool("held", false, "only held entries")
	f.Bool("restored", false, "only entries that a restore or a recovery has held")
	f.String("owner", "", "only entries owned by this node (name or ID)")
}

func queueFilter(cmd *cobra.Command, ids []string, reasonFlag string) (admin.QueueFilter, error) {
	f := admin.QueueFilter{IDs: ids}
	if err := emptyFlag(cmd, "queue", "sender", "account", "recipient", "domain", reasonFlag, "owner", "older-than"); err != nil {
		return f, err
	}
	for name, to := range map[string]*string{"queue": &f.Queue, "sender": &f.Sender, "account": &f.Account, "recipient": &f.Recipient, "domain": &f.Domain, reasonFlag: &f.Reason, "owner": &f.Owner} {
		*to, _ = cmd.Flags().GetString(name)
	}
	f.Held, _ = cmd.Flags().GetBool("held")
	f.Restored, _ = cmd.Flags().GetBool("restored")
	f.Quarantined = inQuarantine(cmd)
	age, _ := cmd.Flags().GetString("older-than")
	if age == "" {
		return f, nil
	}
	d, err := store.ParseDuration(age)
	if err != nil {
		return f, usageError{fmt.Errorf("--older-than: %w", err)}
	}
	f.OlderThanMs = d.Milliseconds()
	return f, nil
}

// emptyFlag refuses flags that are there and empty, as a script's are when its variable was not set: they would choose all that waits.
func emptyFlag(cmd *cobra.Command, names ...string) error {
	for _, name := range names {
		if v, err := cmd.Flags().GetString(name); err == nil && cmd.Flags().Changed(name) && strings.TrimSpace(v) == "" {
			return usageError{fmt.Errorf("--%s is empty: give a value or omit the flag", name)}
		}
	}
	return nil
}

func queueListCommand() *cobra.Command {
	c := withJSON(&cobra.Command{Use: "list [QUEUE-ID...]", Short: "List queued messages, oldest first",
		Example: `  quorumail queue list
  quorumail queue list --queue remote --domain example.org --older-than 1h
  quorumail queue list --reason "connection refused" --limit 0 --json`,
		RunE: func(cmd *cobra.Command, args []string) error {
			filter, err := queueFilter(cmd, args, "reason")
			if err != nil {
				return err
			}
			limit, _ := cmd.Flags().GetInt("limit")
			if limit < 0 {
				return usageError{fmt.Errorf("--limit must not be negative; use 0 for all entries")}
			}
			return listQueue(cmd, filter, limit)
		}})
	queueFlags(c)
	c.Flags().Int("limit", 1000, "maximum number of entries; 0 for all")
	return c
}

// listQueue asks for a piece after the other and prints it: a queue may be longer than memory is large.
func listQueue(cmd *cobra.Command, filter admin.QueueFilter, limit int) error {
	c, err := client(cmd) // one for all pieces
	if err != nil {
		return err
	}
	defer c.Close()
	p := queuePrinter{out: cmd.OutOrStdout(), json: wantsJSON(cmd), now: time.Now(), chosen: len(filter.IDs) > 0 || filter.Quarantined || !emptyFilter(filter)}
	r := admin.QueueListRequest{Filter: filter}
	for {
		if r.Limit = 0; limit > 0 {
			r.Limit = limit - p.printed
		}
		var piece admin.QueueList
		if err := c.Call(cmd.Context(), "queue.list", r, &piece); err != nil {
			return err
		}
		if err := p.print(piece); err != nil {
			return err
		}
		if piece.Next == nil || limit > 0 && p.printed >= limit {
			return p.printEnd(piece.Next != nil)
		}
		r.From = *piece.Next
	}
}

func queueShowCommand() *cobra.Command {
	return withJSON(&cobra.Command{Use: "show QUEUE-ID", Short: "Show a queued message and its delivery history", Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return query(cmd, "queue.show", admin.QueueShowRequest{ID: args[0]}, printQueueShow)
		}})
}
