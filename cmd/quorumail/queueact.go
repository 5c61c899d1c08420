package main

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
)

// queueActWords are what an action says of itself.
type queueActWords struct{ done, skipped, example string }

var queueActs = map[string]queueActWords{
	"retry":   {"scheduled for immediate retry", "are held (see \"quorumail queue release\"), being delivered, or unsubmitted calendar messages", "  quorumail queue retry 4mz8qk2c1x\n  quorumail queue retry --domain example.org"},
	"hold":    {"held", "are already held, or are unsubmitted calendar messages, which can only be deleted or bounced", "  quorumail queue hold --sender '*@example.org' --yes --note \"is it spam?\""},
	"release": {"released", "are not held, or are in quarantine (see \"quorumail quarantine release\")", "  quorumail queue release 4mz8qk2c1x"},
	"bounce": {"bounced; the senders will be notified", "are only waiting for their DSN to be sent, or are in quarantine",
		"  quorumail queue bounce 4mz8qk2c1x --recipient an@example.org --reason \"address no longer in use\""},
	"delete": {"deleted", "", "  quorumail queue delete --sender '*@spam.test' --older-than 1h"},
}

// askFirst is what is said of questions before an action; "" for trying again, which does no harm.
var askFirst = map[string]string{"hold": askForMany, "release": askForMany, "bounce": askForMany, "delete": "\nIt asks for confirmation unless you give --yes."}

const askForMany = "\nIf a filter selects several messages, it asks for confirmation unless you give\n--yes."

// queueActCommand does something with the entries of queue ids, or with those that flags choose.
func queueActCommand(action, short string) *cobra.Command {
	c := withYes(withJSON(&cobra.Command{Use: action + " [QUEUE-ID...]", Short: short, Example: queueActs[action].example,
		Long: short + ".\n\nThe command acts on all recipients of the given queue IDs, or on the entries\nthat the filter flags select. If you give both, an entry must match both." + askFirst[action],
		RunE: func(cmd *cobra.Command, args []string) error { return actOnQueue(cmd, action, args) }}))
	note := "note"
	if action == "bounce" {
		note = "reason" // what the sender reads
	}
	c.Flags().String(note, "", map[string]string{"note": "comment to record in the message trace", "reason": "reason to include in the bounce"}[note])
	if action == "bounce" {
		c.Flags().String("last-reason", "", "only entries whose REASON contains this text, ignoring case and diacritics")
	}
	queueFlags(c)
	return c
}

func queueFlushCommand() *cobra.Command {
	c := withYes(withJSON(&cobra.Command{Use: "flush", Short: "Retry all queued mail now, or all mail for one domain", Args: cobra.NoArgs, Example: "  quorumail queue flush --domain example.org",
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := emptyFlag(cmd, "domain"); err != nil {
				return err
			}
			domain, _ := cmd.Flags().GetString("domain")
			return runQueueAct(cmd, "retry", admin.QueueActRequest{Filter: admin.QueueFilter{Domain: domain}})
		}}))
	c.Flags().String("domain", "", "only recipients in this domain")
	return c
}

func actOnQueue(cmd *cobra.Command, action string, ids []string) error {
	filterReason, why := "reason", "note"
	if action == "bounce" {
		filterReason, why = "last-reason", "reason"
	}
	filter, err := queueFilter(cmd, ids, filterReason)
	if err != nil {
		return err
	}
	empty := filter
	empty.IDs = nil
	if len(ids) == 0 && emptyFilter(empty) {
		return usageError{fmt.Errorf("no messages selected: give queue IDs, or a filter such as --domain, --sender or --older-than (see %s --help)", cmd.CommandPath())}
	}
	r := admin.QueueActRequest{Filter: filter}
	r.Reason, _ = cmd.Flags().GetString(why)
	for _, id := range ids { // one that is mistyped must not go unnoticed among others
		if err := checkQueueID(cmd, id); err != nil {
			return err
		}
	}
	return runQueueAct(cmd, action, r)
}

func emptyFilter(f admin.QueueFilter) bool {
	return f.Queue == "" && f.Sender == "" && f.Account == "" && f.Recipient == "" && f.Domain == "" && f.OlderThanMs == 0 && f.Reason == "" && !f.Held && !f.Restored && f.Owner == ""
}

func checkQueueID(cmd *cobra.Command, id string) error {
	n, err := countQueue(cmd, admin.QueueFilter{IDs: []string{id}})
	if err == nil && n.entries == 0 {
		err = store.Errorf(store.ErrNotFound, "no queued message has the ID %q; to see what happened to it, run \"quorumail trace %s\"", id, id)
	}
	return err
}

// queueTotal is what an action is about.
type queueTotal struct {
	entries, messages int
	last              uint64
}

func countQueue(cmd *cobra.Command, filter admin.QueueFilter) (sum queueTotal, err error) {
	c, err := client(cmd) // one for all pieces
	if err != nil {
		return sum, err
	}
	defer c.Close()
	r := admin.QueueCountRequest{Filter: filter}
	for {
		var n admin.QueueCount
		if err := c.Call(cmd.Context(), "queue.count", r, &n); err != nil {
			return sum, err
		}
		sum.entries, sum.messages = sum.entries+n.Entries, sum.messages+n.Messages
		if n.Entries > 0 && n.First == sum.last {
			sum.messages-- // it was counted in the piece before
		}
		if n.Entries > 0 {
			sum.last = n.Last
		}
		if n.Next == nil {
			return sum, nil
		}
		r.From = *n.Next
	}
}

// runQueueAct asks, when it is about much, and does it piece by piece.
func runQueueAct(cmd *cobra.Command, action string, r admin.QueueActRequest) error {
	total, err := countQueue(cmd, r.Filter)
	if err != nil {
		return err
	}
	if total.entries == 0 {
		return store.Errorf(store.ErrNotFound, "no queued messages match the filter")
	}
	if asks := askFirst[action] != ""; action == "delete" || asks && total.messages > 1 && len(r.Filter.IDs) == 0 {
		if err := confirm(cmd, fmt.Sprintf("%s: %s of %s", action, plural(total.entries, "entry", "entries"), plural(total.messages, "message", "messages"))); err != nil {
			return err
		}
	}
	r.Action, r.Who, r.UpTo = action, who(), total.last
	sum, err := actAll(cmd, r)
	if err != nil {
		return errors.Join(err, sayActed(cmd, action, sum))
	}
	return sayActed(cmd, action, sum)
}

func actAll(cmd *cobra.Command, r admin.QueueActRequest) (sum admin.QueueActed, err error) {
	c, err := client(cmd)
	if err != nil {
		return sum, err
	}
	defer c.Close()
	for {
		var done admin.QueueActed
		if err := c.Call(cmd.Context(), "queue.act", r, &done); err != nil {
			return sum, err
		}
		sum.Done, sum.Gone, sum.Skipped = sum.Done+done.Done, sum.Gone+done.Gone, sum.Skipped+done.Skipped
		if done.Next == nil {
			return sum, nil
		}
		r.From = *done.Next
	}
}

func sayActed(cmd *cobra.Command, action string, sum admin.QueueActed) error {
	if wantsJSON(cmd) {
		return printJSON(cmd.OutOrStdout(), sum)
	}
	say(cmd, "%s %s", plural(sum.Done, "entry", "entries"), queueActs[action].done)
	if sum.Skipped > 0 {
		say(cmd, "skipped: %d that %s", sum.Skipped, queueActs[action].skipped)
	}
	if sum.Gone > 0 {
		say(cmd, "no longer in the queue: %d", sum.Gone)
	}
	return nil
}

func plural(n int, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprintf("%d %s", n, many)
}
