package main

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue/outbound"
	"github.com/quorumail/quorumail/store"
)

func resumeCommand() *cobra.Command {
	c := withYes(withJSON(&cobra.Command{Use: "resume ADDRESS", Short: "Unblock an account that was blocked from sending", Args: cobra.ExactArgs(1),
		Long: `Unblock an account that exceeded outbound.spam_per_hour or
outbound.recipients_per_hour, and release or delete the mail that was held as a
result. That includes posts to list members whom the account has added.

If the account was compromised, first change its password and remove its app
passwords.`,
		Example: "  quorumail queue list --held --account an@example.org\n  quorumail account resume an@example.org --release",
		RunE:    func(cmd *cobra.Command, args []string) error { return resume(cmd, args[0]) }}))
	c.Flags().Bool("release", false, "send the held mail")
	c.Flags().Bool("delete", false, "delete the held mail without sending bounces")
	return c
}

// resume ends the stop first, so that nothing more is held. If it breaks off after that, it can be run again.
func resume(cmd *cobra.Command, address string) error {
	release, _ := cmd.Flags().GetBool("release")
	remove, _ := cmd.Flags().GetBool("delete")
	if release == remove || address == "" {
		return usageError{errors.New("give the account, and either --release or --delete for its held mail")}
	}
	act := admin.QueueActRequest{Action: "release", Who: who(), Filter: admin.QueueFilter{Account: address, Held: true, Reason: outbound.Reason}}
	held, err := countQueue(cmd, act.Filter)
	if err != nil {
		return err
	}
	// These posts may be other people's, so only the reason names the account.
	if a, err := smtp.ParseAddress(address); err == nil {
		address = a.Canonical()
	}
	members := admin.QueueFilter{Held: true, Reason: outbound.MemberReason(address)}
	copies, err := countQueue(cmd, members)
	if err != nil {
		return err
	}
	held.entries, held.messages = held.entries+copies.entries, held.messages+copies.messages
	if remove {
		act.Action = "delete"
		if err := confirm(cmd, fmt.Sprintf("delete %s of %s", plural(held.messages, "held message", "held messages"), address)); err != nil {
			return err
		}
	}
	resumed, err := call[admin.Resumed](cmd, "account.resume", admin.ResumeRequest{Address: address})
	if err != nil {
		return err
	}
	if !resumed.WasStopped && held.entries == 0 {
		return store.Errorf(store.ErrNotFound, "%s is not blocked from sending, and none of its mail is held for that reason", address)
	}
	say(cmd, "%s may send again", address)
	sum, err := actAll(cmd, act)
	act.Filter = members
	more, moreErr := actAll(cmd, act)
	sum.Done, sum.Gone, sum.Skipped = sum.Done+more.Done, sum.Gone+more.Gone, sum.Skipped+more.Skipped
	return errors.Join(err, moreErr, sayActed(cmd, act.Action, sum))
}
