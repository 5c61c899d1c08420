package main

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
)

func traceCommand() *cobra.Command {
	c := withJSON(&cobra.Command{Use: "trace QUEUE-ID|MESSAGE-ID|ADDRESS", Short: "Show the delivery history of a message", Args: traceArgs,
		Long: `Show the delivery history of a message across all nodes. Identify it by its
Message-ID or by its queue ID, which the sender received in the 250 reply. An
address selects the messages from and to that address, newest last.

Mail that was rejected or deferred during SMTP is shown too, with the reply.

--list prints one line per message instead. Its argument is optional, and can
also be a domain, a client's IP address or a part of an address.

Traces are kept for the number of days set in trace.keep_days.`,
		Example: `  quorumail trace 4mz8qk2c1x
  quorumail trace '<20261130.1234@example.org>'
  quorumail trace an@example.org --limit 3 --last 5
  quorumail trace --list --outcome rejected --since 2h example.com`,
		RunE: func(cmd *cobra.Command, args []string) error {
			r := admin.TraceRequest{What: strings.Join(args, " ")}
			r.Limit, _ = cmd.Flags().GetInt("limit")
			r.Last, _ = cmd.Flags().GetInt("last")
			if r.Limit < 1 || r.Limit > admin.MaxTraces || r.Last < 0 {
				return usageError{fmt.Errorf("--limit must be between 1 and %d, and --last must not be negative", admin.MaxTraces)}
			}
			if wantsTraceList(cmd) {
				return listTraces(cmd, r.What, r.Limit)
			}
			traces, err := findTraces(cmd, r)
			if err != nil {
				return err
			}
			if wantsJSON(cmd) {
				return printJSON(cmd.OutOrStdout(), traces)
			}
			return printTraces(cmd, traces)
		}})
	c.Flags().Int("limit", admin.DefaultTraces, "for an address: number of recent messages to show")
	c.Flags().Int("last", 0, "number of recent events to show per message; 0 for all")
	c.Flags().Bool("list", false, "list recent messages, one per line")
	c.Flags().StringSlice("outcome", nil, "list only these outcomes: "+strings.Join(admin.TraceOutcomes(), ", "))
	c.Flags().String("since", "", "list only mail since this time: "+pastTimes)
	return c
}

func wantsTraceList(cmd *cobra.Command) bool {
	list, _ := cmd.Flags().GetBool("list")
	return list || cmd.Flags().Changed("outcome") || cmd.Flags().Changed("since")
}

func traceArgs(cmd *cobra.Command, args []string) error {
	if wantsTraceList(cmd) {
		return nil
	}
	return cobra.ExactArgs(1)(cmd, args)
}

// storyTime is how stories write a moment, in the time zone of whoever reads them.
const storyTime = "2006-01-02 15:04:05.000"

// printTraces tells stories to people.
func printTraces(cmd *cobra.Command, list []admin.Trace) error {
	out := cmd.OutOrStdout()
	for i, t := range list {
		gap := ""
		if i > 0 {
			gap = "\n"
		}
		if _, err := fmt.Fprintf(out, "%smessage %s\n", gap, t.QueueID); err != nil {
			return err
		}
		if err := printTable(out, storyRows(t, time.Local)); err != nil {
			return err
		}
	}
	return nil
}

// storyRows are the lines of a story: when, where, what, and what there is to say of it, over as many lines as it takes.
func storyRows(t admin.Trace, zone *time.Location) [][]string {
	var rows [][]string
	if t.Omitted > 0 {
		rows = append(rows, []string{"", "", "", fmt.Sprintf("(%d earlier events)", t.Omitted)})
	}
	for _, e := range t.Events {
		lines := storyLines(e)
		rows = append(rows, []string{e.Time.In(zone).Format(storyTime), e.Node, e.Kind, plain(lines[0])})
		for _, more := range lines[1:] {
			rows = append(rows, []string{"", "", "", plain(more)})
		}
	}
	return rows
}

// storyLines is what there is to say of an event; at least one line.
func storyLines(e admin.TraceEvent) []string {
	if e.Stage != "" {
		return rejectionLines(e)
	}
	var lines []string
	add := func(format string, args ...any) {
		lines = append(lines, strings.TrimSpace(fmt.Sprintf(format, args...)))
	}
	if e.Peer == "" || e.Code == 0 { // A remote server's reply is shown verbatim.
		e.Text = currentWording(e.Text)
	}
	switch {
	case e.Sender != nil:
		lines = acceptedLines(e)
	case e.Kind == "resent" && e.Related != "":
		add("duplicate of message %s, which was accepted earlier; see its trace", e.Related)
	case e.Kind == "retried" && e.Text != "":
		add("%s: requested by %s", e.Address, e.Text)
	case e.Kind == "rule" && e.Related != "":
		add("%s, in message %s", outcomeLine(e), e.Related)
	case e.Related != "":
		add("%s: the sender was notified in message %s", e.Address, e.Related)
	default:
		add("%s", outcomeLine(e))
	}
	for _, p := range e.Placed {
		if p.Error != "" {
			add("not stored in %s of %s: %s", p.Mailbox, p.Account, currentWording(p.Error))
		} else if p.UID != 0 {
			add("stored in %s of %s, UID %d", p.Mailbox, p.Account, p.UID)
		} else {
			add("already in %s of %s", p.Mailbox, p.Account)
		}
	}
	for _, q := range e.Queued {
		name, address, _ := strings.Cut(q, ": ")
		add("queued for %s in the %q queue", address, name)
	}
	return lines
}

// currentWording returns stored text in the current wording. The state machine stores texts that
// can never change, and traces outlive a release. Queue lists do not use it, because --reason
// matches the stored text.
func currentWording(stored string) string { return i18n.Recognize(stored).Text }

func acceptedLines(e admin.TraceEvent) []string {
	first := fmt.Sprintf("from <%s>, %s", *e.Sender, humanSize(e.Bytes))
	if e.MessageID != "" {
		first += ", Message-ID " + e.MessageID
	}
	lines := []string{first}
	if line := originLine(e); line != "" {
		lines = append(lines, line)
	}
	if len(e.Recipients) > 0 {
		lines = append(lines, "for "+strings.Join(e.Recipients, ", "))
	}
	if e.Checks != "" {
		lines = append(lines, "filtering: "+e.Checks)
	}
	if e.Text != "" {
		lines = append(lines, e.Text)
	}
	return lines
}

// originLine tells how a message came.
func originLine(e admin.TraceEvent) string {
	var parts []string
	if e.Listener != "" {
		parts = append(parts, "via "+e.Listener)
	}
	if e.Client != "" {
		helo := ""
		if e.Helo != "" {
			helo = " (" + e.Helo + ")"
		}
		parts = append(parts, "from "+e.Client+helo)
	}
	if e.Account != "" {
		parts = append(parts, "submitted by "+e.Account)
	}
	if e.Client != "" {
		parts = append(parts, cmp.Or(e.TLS, "without TLS"))
	}
	return strings.Join(parts, ", ")
}

// outcomeLine tells of one recipient: whom, at which attempt, what was answered and by whom.
func outcomeLine(e admin.TraceEvent) string {
	line := e.Address
	if e.Attempt > 0 {
		line += fmt.Sprintf(", attempt %d", e.Attempt)
	}
	answer := e.Text
	if e.Code > 0 {
		answer = strings.TrimSpace(fmt.Sprintf("%d %s", e.Code, e.Text))
	}
	switch {
	case e.Peer != "" && e.Code > 0:
		answer = strings.TrimSpace(e.Peer + " said: " + answer)
	case e.Peer != "": // it was not reached, or did not come so far
		answer = strings.TrimSuffix("at "+e.Peer+": "+answer, ": ")
	}
	if answer != "" && line != "" {
		line += ": "
	}
	return strings.TrimPrefix(line+answer, ", ")
}
