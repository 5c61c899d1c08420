package main

import (
	"github.com/spf13/cobra"
)

// quarantineCommand is about the messages that checks keep from their recipients. They are entries of the queue "in", and its commands serve them.
func quarantineCommand() *cobra.Command {
	c := &cobra.Command{Use: "quarantine", Short: "List, release or delete quarantined mail",
		Long: `Manage mail that filtering has quarantined, such as viruses and phishing.

Quarantined messages are kept for 30 days. Their recipients get a daily digest
that lists the queue IDs. Releasing a message overrides filtering and delivers
it immediately.`}
	list := queueListCommand()
	list.Short, list.Example = "List quarantined messages, oldest first", "  quorumail quarantine list\n  quorumail quarantine list --recipient an@example.org"
	show := queueShowCommand()
	show.Short = "Show a message's sender, subject and reason for quarantine"
	release := queueActCommand("release", "Deliver quarantined messages")
	release.Example = "  quorumail quarantine release 4mz8qk2c1x"
	remove := queueActCommand("delete", "Delete quarantined messages without notifying anyone")
	remove.Example = "  quorumail quarantine delete 4mz8qk2c1x\n  quorumail quarantine delete --older-than 7d"
	c.AddCommand(list, show, release, remove)
	return c
}

// inQuarantine tells whether a command is about the quarantine alone.
func inQuarantine(cmd *cobra.Command) bool {
	return cmd.HasParent() && cmd.Parent().Name() == "quarantine"
}
