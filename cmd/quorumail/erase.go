package main

import (
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
)

func eraseCommand() *cobra.Command {
	var r admin.ErasureRequest
	c := withYes(withJSON(&cobra.Command{Use: "erase ADDRESS", Short: "Permanently erase a person's data, and report what remains", Args: cobra.ExactArgs(1),
		Long: `Permanently erase a person's account, their queued and quarantined mail, and
the archive entries of mail from and to them. ADDRESS can also be that of a
removed account or of an external person. Data under legal hold is kept.

The command shows a preview and asks for confirmation. Nothing can be undeleted
afterwards. If it is interrupted, run it again.`,
		Example: `  quorumail account erase an@example.org --dry-run
  quorumail account erase an@example.org --also an@example.net
  quorumail account erase customer@example.net --yes --json > report.json`,
		RunE: func(cmd *cobra.Command, args []string) error {
			r.Address = args[0]
			return runErase(cmd, r)
		}}))
	c.Flags().Uint64Var(&r.ID, "id", 0, "account ID, if several accounts have had the address")
	c.Flags().StringSliceVar(&r.Also, "also", nil, "further addresses of the person, such as a private one")
	takeAddresses(c.Flags(), "also")
	c.Flags().Bool("dry-run", false, "show what would change without changing anything")
	return c
}

func runErase(cmd *cobra.Command, r admin.ErasureRequest) error {
	report, err := call[admin.ErasureReport](cmd, "account.erase.preview", r)
	if err != nil {
		return err
	}
	if dry, _ := cmd.Flags().GetBool("dry-run"); dry {
		printErasure(cmd, report)
		return showFields(cmd, report, nil)
	}
	if yes, _ := cmd.Flags().GetBool("yes"); !yes {
		printErasure(cmd, report)
	}
	if err := confirm(cmd, "This permanently erases the data of "+report.Address+", and cannot be undone"); err != nil {
		return err
	}
	r.ID = report.ID
	if report, err = call[admin.ErasureReport](cmd, "account.erase", r); err != nil {
		return err
	}
	printErasure(cmd, report)
	return showFields(cmd, report, nil)
}

func printErasure(cmd *cobra.Command, r admin.ErasureReport) {
	title, erased, account := "Preview of the erasure", "Would be erased:", "no account"
	if r.Done {
		title, erased = "Erasure", "Erased:"
	}
	if r.ID != 0 {
		account = fmt.Sprintf("account ID %d", r.ID)
	}
	say(cmd, "%s of %s (%s), %s", title, strings.Join(r.Addresses, ", "), account, r.Time.Local().Format("2006-01-02 15:04 MST"))
	if len(r.Erased) == 0 {
		say(cmd, "\n%s nothing", erased)
	}
	printErasureItems(cmd, erased, r.Erased)
	printErasureItems(cmd, "Kept because of a legal hold; run this command again after its release:", r.Kept)
	printErasureItems(cmd, "Not reached by an erasure:", r.Remains)
}

func printErasureItems(cmd *cobra.Command, heading string, items []admin.ErasureItem) {
	if len(items) > 0 {
		say(cmd, "\n%s", heading)
	}
	for _, it := range items {
		switch {
		case it.Count > 0:
			say(cmd, "  %s: %d", it.Description.Text, it.Count)
		case !it.Until.IsZero():
			say(cmd, "  %s, until about %s", it.Description.Text, it.Until.Local().Format(time.DateOnly))
		default:
			say(cmd, "  %s", it.Description.Text)
		}
	}
}
