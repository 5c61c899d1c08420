package main

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/internal/resource"
	"github.com/quorumail/quorumail/ops/admin"
)

func webhookCommand() *cobra.Command {
	c := &cobra.Command{Use: "webhook", Short: "Send signed mail events to applications",
		Long: `Manage webhooks. A webhook posts an event to an application when mail is
delivered, deferred, bounced or received. Each event is sent at least once, and
signed as the Standard Webhooks specification describes.

For an application on your own network, first add its IP address and port to
the setting webhook.private_servers. The URL "-" is read from standard input,
which hides it from other users of the machine.

For alerts about the cluster, see "quorumail alert webhook".`,
		Example: `  quorumail webhook add shop https://shop.example.com/hooks/mail --account shop@example.org
  quorumail webhook test shop
  quorumail webhook set shop --events delivered,bounced
  quorumail webhook list`}
	named := func(verb, short string, run func(*cobra.Command, string) error) *cobra.Command {
		return &cobra.Command{Use: verb + " NAME", Short: short, Args: cobra.ExactArgs(1),
			RunE: func(cmd *cobra.Command, args []string) error { return run(cmd, args[0]) }}
	}
	r := resourceNamed("webhook")
	rotate := withJSON(named("rotate", "Replace the signing secret of a webhook", rotateWebhook))
	rotate.Flags().String("overlap", "24h", "how long requests are also signed with the previous secret")
	rotate.Flags().Bool("secret-stdin", false, "read the new secret from standard input instead of generating it")
	c.AddCommand(rotate,
		withJSON(r.showDefault(r.command(r.Add, addWebhook), "max-backlog")),
		withJSON(r.showDefault(r.command(r.Set, setWebhook), "max-backlog")),
		withJSON(&cobra.Command{Use: "list", Short: "List the webhooks with their backlogs and last errors", Args: cobra.NoArgs, RunE: listWebhooks}),
		withJSON(named("show", "Show the settings and counters of a webhook", showWebhook)),
		withJSON(named("test", "Send a test event", testWebhook)),
		named("pause", "Stop sending, and keep new events in the backlog", pauseWebhook(true, "paused")),
		named("resume", "Resume sending, and retry failed events now", pauseWebhook(false, "resumed")))
	return c
}

func addWebhook(cmd *cobra.Command, args []string, request resource.Values) error {
	if strings.Contains(args[0], "/") { // the name goes to the audit log
		return usageError{errors.New("give the webhook's name first, and then its URL")}
	}
	r := resource.As[admin.MailWebhookRequest](request)
	// An unset variable in a script must not subscribe to the whole site.
	if r.Domains != nil && len(*r.Domains) == 0 || r.Accounts != nil && len(*r.Accounts) == 0 {
		return usageError{errors.New("--domain or --account is empty; omit both to get the events of the whole site")}
	}
	return query(cmd, "webhook.add", r, printWebhookSecret)
}

func setWebhook(cmd *cobra.Command, _ []string, r resource.Values) error {
	if len(r) == 1 {
		return nothingToChange(cmd)
	}
	return queryFields(cmd, "webhook.set", r, webhookFields)
}

func pauseWebhook(paused bool, done string) func(*cobra.Command, string) error {
	return func(cmd *cobra.Command, name string) error {
		return change(cmd, "webhook.set", admin.MailWebhookRequest{Name: name, Paused: &paused}, "%s: %s", name, done)
	}
}

func rotateWebhook(cmd *cobra.Command, name string) (err error) {
	r := admin.MailWebhookRotation{Name: name}
	r.Overlap, _ = cmd.Flags().GetString("overlap")
	if own, _ := cmd.Flags().GetBool("secret-stdin"); !own {
		return query(cmd, "webhook.rotate", r, printWebhookSecret)
	}
	if r.Secret, err = readSecret(cmd, "secret"); err != nil || r.Secret == "" {
		return cmp.Or(err, errors.New("the secret on standard input is empty"))
	}
	return queryFields(cmd, "webhook.rotate", r, webhookSettings)
}

func testWebhook(cmd *cobra.Command, name string) error {
	res, err := call[admin.MailWebhookTest](cmd, "webhook.test", admin.MailWebhookName{Name: name})
	if err == nil && wantsJSON(cmd) {
		err = printJSON(cmd.OutOrStdout(), res)
	}
	if err != nil {
		return err
	}
	if res.Error != "" {
		return fmt.Errorf("the test event for %s failed: %s", name, res.Error)
	}
	say(cmd, "%s: the endpoint accepted the test event %s with HTTP status %d", name, res.EventID, res.Status)
	return nil
}

func listWebhooks(cmd *cobra.Command, _ []string) error {
	return queryList(cmd, "webhook.list", admin.Empty{}, "NAME ENDPOINT STATE SENT BACKLOG DROPPED LAST-ERROR", func(h admin.MailWebhook) []string {
		return []string{h.Name, h.Endpoint, webhookState(h), fmt.Sprint(h.Sent), fmt.Sprint(h.Backlog), fmt.Sprint(h.Dropped),
			withLastTime(h.LastError, h.LastErrorAt)}
	})
}

func showWebhook(cmd *cobra.Command, name string) error {
	return queryFields(cmd, "webhook.show", admin.MailWebhookName{Name: name}, webhookFields)
}

func printWebhookSecret(cmd *cobra.Command, h admin.MailWebhook) error {
	err := showFields(cmd, h, append(webhookSettings(h), []string{"secret", h.Secret}))
	say(cmd, "Store the secret in the application now. It is not shown again.")
	return err
}

func webhookSettings(h admin.MailWebhook) [][]string {
	fields := [][]string{{"name", h.Name}, {"endpoint", h.Endpoint}, {"events", strings.Join(h.Events, ", ")},
		{"mail of", cmp.Or(strings.Join(slices.Concat(h.Domains, h.Accounts), ", "), "the whole site")}}
	if h.Fingerprint != "" {
		fields = append(fields, []string{"fingerprint", h.Fingerprint})
	}
	return fields
}

func webhookFields(h admin.MailWebhook) [][]string {
	return append(webhookSettings(h), [][]string{
		{"changed by", h.ChangedBy},
		{"state", webhookState(h)},
		{"backlog", fmt.Sprintf("%d of at most %d", h.Backlog, h.MaxBacklog)},
		{"sent", withLastTime(fmt.Sprint(h.Sent), h.LastSent)},
		{"dropped", withLastTime(fmt.Sprint(h.Dropped), h.LastDropped)},
		{"last error", withLastTime(cmp.Or(h.LastError, "none"), h.LastErrorAt)}}...)
}

func webhookState(h admin.MailWebhook) string {
	switch {
	case h.Paused != "":
		return "paused (" + h.Paused + ")"
	case !h.FailingSince.IsZero():
		return "failing"
	}
	return "active"
}

func withLastTime(text string, last time.Time) string {
	if last.IsZero() {
		return text
	}
	return text + " (last at " + last.Local().Format(time.DateTime) + ")"
}
