package main

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
)

func legalHoldCommand() *cobra.Command {
	var r admin.LegalHoldRequest
	var q admin.LegalHoldQuery
	c := &cobra.Command{Use: "legal-hold", Short: "Preserve the data of accounts, groups and domains",
		Long: `Manage legal holds. Whatever a held account deletes is kept until the hold is
released, and so is the account after its removal. Users are not told.

A TARGET is a domain, or the address of a group, an account or a removed
account. New members of a held group are added within a minute. Members who
leave the group stay under the hold.`,
		Example: `  quorumail legal-hold add case-17 an@example.org sales@example.org --reason "Court order 17/2026"
  quorumail legal-hold set case-17 --add example.com --remove an@example.org
  quorumail legal-hold list --covering an@example.org
  quorumail legal-hold release case-17`}
	add := &cobra.Command{Use: "add NAME TARGET...", Short: "Place a legal hold", Args: cobra.MinimumNArgs(2), RunE: func(cmd *cobra.Command, args []string) error {
		r.Name, r.Add = args[0], addressArgs(args[1:])
		return change(cmd, "legal-hold.add", r, "%s: placed", r.Name)
	}}
	set := withYes(&cobra.Command{Use: "set NAME", Short: "Extend or narrow a legal hold, or change its reason", Args: cobra.ExactArgs(1), RunE: func(cmd *cobra.Command, args []string) error {
		r.Name = args[0]
		return setLegalHold(cmd, r)
	}})
	list := withJSON(&cobra.Command{Use: "list", Short: "List the legal holds", Args: cobra.NoArgs, RunE: func(cmd *cobra.Command, _ []string) error {
		return queryList(cmd, "legal-hold.list", q, "NAME PLACED ACCOUNTS GROUPS DOMAINS REASON", func(h admin.LegalHold) []string {
			return []string{h.Name, h.Created.Local().Format(time.DateOnly), strconv.Itoa(len(h.Accounts)), strings.Join(h.Groups, ", "), strings.Join(h.Domains, ", "), h.Reason}
		})
	}})
	add.Flags().StringVar(&r.Reason, "reason", "", "why the data is preserved, such as a case number")
	set.Flags().StringVar(&r.Reason, "reason", "", "why the data is preserved, such as a case number")
	set.Flags().StringSliceVar(&r.Add, "add", nil, "targets to add")
	set.Flags().StringSliceVar(&r.Remove, "remove", nil, "targets to remove; the members of a removed group stay under the hold")
	takeAddresses(set.Flags(), "add", "remove")
	list.Flags().StringVar(&q.Covering, "covering", "", "only the holds that cover this account or domain")
	c.AddCommand(add, set, list,
		withJSON(&cobra.Command{Use: "show NAME", Short: "Show a legal hold with its accounts", Args: cobra.ExactArgs(1), RunE: showLegalHold}),
		withYes(&cobra.Command{Use: "release NAME", Short: "Release a legal hold", Args: cobra.ExactArgs(1), RunE: func(cmd *cobra.Command, args []string) error {
			if err := confirm(cmd, "This releases the legal hold "+args[0]+". "+afterLegalHold); err != nil {
				return err
			}
			return change(cmd, "legal-hold.release", admin.LegalHoldRequest{Name: args[0]}, "%s: released", args[0])
		}}))
	return c
}

const afterLegalHold = "Deleted items and removed accounts that are older than mailbox.undelete_window are then deleted permanently, unless another hold covers them"

func setLegalHold(cmd *cobra.Command, r admin.LegalHoldRequest) error {
	if r.Reason == "" && len(r.Add)+len(r.Remove) == 0 {
		return usageError{errors.New("nothing to change: give --add, --remove or --reason")}
	}
	if len(r.Remove) > 0 {
		if err := confirm(cmd, "This removes "+strings.Join(r.Remove, ", ")+" from the hold. "+afterLegalHold); err != nil {
			return err
		}
	}
	return change(cmd, "legal-hold.set", r, "%s: changed", r.Name)
}

func showLegalHold(cmd *cobra.Command, args []string) error {
	holds, err := call[[]admin.LegalHold](cmd, "legal-hold.list", admin.LegalHoldQuery{})
	if err != nil {
		return err
	}
	i := slices.IndexFunc(holds, func(h admin.LegalHold) bool { return h.Name == args[0] })
	if i < 0 {
		return fmt.Errorf("there is no legal hold named %q", args[0])
	}
	h := holds[i]
	facts := [][]string{{"name", h.Name}, {"reason", h.Reason}, {"placed", h.Created.Local().Format(time.DateTime)}, {"placed by", h.CreatedBy},
		{"domains", strings.Join(h.Domains, ", ")}, {"groups", strings.Join(h.Groups, ", ")}}
	for _, a := range h.Accounts {
		if a.Removed {
			a.Address += fmt.Sprintf(" (removed, ID %d)", a.ID)
		}
		facts = append(facts, []string{"account", a.Address})
	}
	return showFields(cmd, h, facts)
}

// sayIfHeld explains what a legal hold means for the removal of an account or a domain. It says
// nothing if the holds cannot be read: an older node lacks the method, and a token may not have it.
func sayIfHeld(cmd *cobra.Command, subject, consequence string) {
	if holds, err := call[[]admin.LegalHold](cmd, "legal-hold.list", admin.LegalHoldQuery{Covering: subject}); err == nil && len(holds) > 0 {
		say(cmd, "%s is under the legal hold %s. %s", subject, holds[0].Name, consequence)
	}
}
