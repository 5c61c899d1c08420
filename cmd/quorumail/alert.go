package main

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
)

func alertCommand() *cobra.Command {
	c := &cobra.Command{Use: "alert", Short: "Configure and test alerts by mail and webhook"}
	c.AddCommand(alertWebhookCommand(),
		withJSON(&cobra.Command{Use: "show", Short: "Show where alerts are sent", Args: cobra.NoArgs,
			RunE: func(cmd *cobra.Command, _ []string) error { return showAlerts(cmd, "alert.show", admin.Empty{}) }}),
		withJSON(&cobra.Command{Use: "test", Short: "Send a test alert by mail and to the webhook", Args: cobra.NoArgs,
			RunE: func(cmd *cobra.Command, _ []string) error { return showAlerts(cmd, "alert.test", admin.Empty{}) }}),
		withJSON(&cobra.Command{Use: "weekly", Short: "Print the report for the last 7 days (other nodes' counts may be 5 minutes old)", Args: cobra.NoArgs,
			RunE: func(cmd *cobra.Command, _ []string) error {
				w, err := call[admin.Week](cmd, "alert.weekly", admin.Empty{})
				if err != nil {
					return err
				}
				say(cmd, "%s", strings.TrimSpace(w.Text.EN))
				return showFields(cmd, w, nil)
			}}))
	return c
}

func alertWebhookCommand() *cobra.Command {
	c := withJSON(&cobra.Command{Use: "webhook [URL]", Short: "Set or remove the webhook URL for alerts", Args: cobra.MaximumNArgs(1),
		Long: `Set the URL to which alerts are posted as JSON.

If URL is omitted, it is read from standard input. This hides it from other
users of the machine.`,
		Example: "  quorumail alert webhook https://chat.example.org/hooks/abc\n  quorumail alert webhook --remove",
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			remove, _ := cmd.Flags().GetBool("remove")
			r := admin.WebhookRequest{URL: strings.Join(args, "")}
			if !remove && len(args) == 0 {
				if _, person := terminal(cmd); person {
					fmt.Fprint(cmd.ErrOrStderr(), "URL: ")
				}
				if r.URL, err = readLine(cmd.InOrStdin()); err != nil {
					return fmt.Errorf("read the URL from standard input: %w", err)
				}
			}
			if remove != (r.URL == "") {
				return usageError{errors.New("give either a URL or --remove")}
			}
			return showAlerts(cmd, "alert.webhook", r)
		}})
	c.Flags().Bool("remove", false, "remove the webhook")
	return c
}

func showAlerts(cmd *cobra.Command, method string, req any) error {
	return queryFields(cmd, method, req, func(a admin.Alerts) [][]string {
		fields := [][]string{{"mail to", cmp.Or(strings.Join(a.MailTo, ", "), "none")}, {"webhook", cmp.Or(a.Webhook, "none")}}
		if a.MailPath != "" {
			fields = append(fields, []string{"mail path", describeAlertPath(a)})
		}
		if len(a.NotMailed) > 0 {
			fields = append(fields, []string{"not sent to", strings.Join(a.NotMailed, ", ") + " (local mailboxes)"})
		}
		return fields
	})
}

func describeAlertPath(a admin.Alerts) string {
	switch a.MailPath {
	case admin.AlertPathReserve:
		return "reserve (the disk is too full for other mail, so the alert was queued from the reserve)"
	case admin.AlertPathDirect:
		return "direct (delivered by SMTP without the queue, because it could not be stored: " + a.StoreError + ")"
	}
	return a.MailPath
}
