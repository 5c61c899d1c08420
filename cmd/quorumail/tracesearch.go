package main

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
)

// findTraceRows returns the newest matching rows, following the server's pages.
func findTraceRows(cmd *cobra.Command, filter admin.TraceFilter, limit int) ([]admin.TraceRow, error) {
	rows, r := []admin.TraceRow{}, admin.TraceSearchRequest{Filter: filter}
	var unreachable, outdated []string
	for {
		r.Limit = limit - len(rows)
		page, err := call[admin.TracePage](cmd, "trace.search", r)
		if err != nil {
			return nil, err
		}
		rows, unreachable, outdated = append(rows, page.Rows...), append(unreachable, page.Unreachable...), append(outdated, page.Outdated...)
		if page.Next == nil || len(rows) >= limit {
			warnOfMissingNodes(cmd, "SMTP rejections", unreachable, outdated)
			return rows, nil
		}
		r.From = *page.Next
	}
}

func warnOfMissingNodes(cmd *cobra.Command, what string, unreachable, outdated []string) {
	warn := func(nodes []string, why string) {
		for _, node := range slices.Compact(slices.Sorted(slices.Values(nodes))) {
			fmt.Fprintf(cmd.ErrOrStderr(), "warning: the %s of %s are missing, because the node %s\n", what, node, why)
		}
	}
	warn(unreachable, "did not respond")
	warn(outdated, "runs an older version")
}

// listTraces implements "trace --list".
func listTraces(cmd *cobra.Command, text string, limit int) error {
	filter := admin.TraceFilter{Text: text}
	filter.Outcomes, _ = cmd.Flags().GetStringSlice("outcome")
	var err error
	if filter.Since, err = searchTime(cmd, "since", 0); err != nil {
		return err
	}
	rows, err := findTraceRows(cmd, filter, limit)
	if err != nil {
		return err
	}
	slices.Reverse(rows)
	table := [][]string{{"TIME", "QUEUE ID", "CLIENT", "SENDER", "RECIPIENTS", "OUTCOME"}}
	for _, r := range rows {
		sender := "-"
		if r.Sender != nil {
			sender = cmp.Or(*r.Sender, "<>")
		}
		recipients := cmp.Or(strings.Join(r.Recipients[:min(len(r.Recipients), 2)], ", "), "-")
		if more := len(r.Recipients) + r.Omitted - 2; more > 0 {
			recipients += fmt.Sprintf(" and %d more", more)
		}
		outcome := strings.TrimSuffix(strings.Join(r.Outcomes, ", ")+": "+r.Reply, ": ")
		table = append(table, []string{r.Time.Local().Format(time.DateTime), cmp.Or(r.QueueID, "-"), cmp.Or(r.Client, "-"), plain(sender), plain(recipients), outcome})
	}
	if wantsJSON(cmd) {
		return printJSON(cmd.OutOrStdout(), rows)
	}
	return printTable(cmd.OutOrStdout(), table)
}

// findTraces returns the traces of accepted mail and of SMTP rejections, the newest last. The limit
// applies to each, so that rejections never displace accepted mail.
func findTraces(cmd *cobra.Command, r admin.TraceRequest) ([]admin.Trace, error) {
	traces, notFound := call[[]admin.Trace](cmd, "trace", r)
	if notFound != nil && !errors.Is(notFound, store.ErrNotFound) {
		return nil, notFound
	}
	rows, err := findTraceRows(cmd, admin.TraceFilter{Text: r.What, Exact: true, Outcomes: []string{admin.TraceRejected, admin.TraceDeferred}}, r.Limit)
	if err != nil && !errors.Is(err, store.ErrNotFound) { // an older node lacks the method
		return nil, err
	}
	for _, row := range slices.Backward(rows) {
		if slices.ContainsFunc(traces, func(t admin.Trace) bool { return t.QueueID == row.QueueID && t.Events[0].Kind == "refused" }) {
			continue // a Sieve script rejected it, which leaves a trace
		}
		later := slices.IndexFunc(traces, func(t admin.Trace) bool { return t.Events[0].Time.After(row.Time) })
		if later < 0 {
			later = len(traces)
		}
		traces = slices.Insert(traces, later, rejectionTrace(row))
	}
	if len(traces) == 0 {
		return nil, notFound
	}
	return traces, nil
}

func rejectionTrace(r admin.TraceRow) admin.Trace {
	e := admin.TraceEvent{Time: r.Time, Node: r.Node, Kind: "rejected", Text: r.Reply, Sender: r.Sender, Client: r.Client, Helo: r.Helo, Account: r.Account,
		MessageID: r.MessageID, Recipients: r.Recipients, Checks: r.Checks, Stage: r.Stage, Reason: r.Reason}
	if code, err := strconv.ParseUint(r.Reply[:min(len(r.Reply), 3)], 10, 32); err == nil {
		e.Code, e.Text = uint32(code), strings.TrimLeft(r.Reply[3:], " -")
	}
	return admin.Trace{QueueID: cmp.Or(r.QueueID, r.ID), Events: []admin.TraceEvent{e}}
}

func rejectionLines(e admin.TraceEvent) []string {
	how := "permanently"
	if e.Code < 500 {
		how = "temporarily"
	}
	lines := []string{fmt.Sprintf("%s at %s (%s): %d %s", how, strings.ToUpper(e.Stage), e.Reason, e.Code, e.Text)}
	add := func(label, value string) {
		if value != "" {
			lines = append(lines, label+value)
		}
	}
	if e.Sender != nil {
		add("from ", "<"+*e.Sender+">")
	}
	add("for ", strings.Join(e.Recipients, ", "))
	add("client ", e.Client)
	add("HELO ", e.Helo)
	add("submitted by ", e.Account)
	add("Message-ID ", e.MessageID)
	add("filtering: ", e.Checks)
	return lines
}
