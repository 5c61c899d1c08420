package main

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
)

func queueSummaryCommand() *cobra.Command {
	c := withJSON(&cobra.Command{Use: "summary", Short: "Summarize the queue by domain and reason, largest first", Args: cobra.NoArgs,
		Example: `  quorumail queue summary
  quorumail queue summary --queue remote --older-than 1h --limit 10`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			filter, err := queueFilter(cmd, nil, "reason")
			if err != nil {
				return err
			}
			limit, _ := cmd.Flags().GetInt("limit")
			if limit < 0 {
				return usageError{fmt.Errorf("--limit must not be negative; use 0 for all lines")}
			}
			s, err := summarizeQueue(cmd, filter)
			if err != nil {
				return err
			}
			return printSummary(cmd, s, limit)
		}})
	queueFlags(c)
	c.Flags().Int("limit", 50, "maximum number of lines; 0 for all")
	return c
}

// queueOverview is what "queue summary --json" prints.
type queueOverview struct {
	Queues admin.QueueCounts  `json:"queues"`
	Groups []admin.QueueGroup `json:"groups"`
	More   bool               `json:"more"`
}

// summarizeQueue asks for a piece after the other.
func summarizeQueue(cmd *cobra.Command, filter admin.QueueFilter) (out queueOverview, err error) {
	c, err := client(cmd) // one for all pieces
	if err != nil {
		return out, err
	}
	defer c.Close()
	groups := admin.QueueGroups{}
	for r := (admin.QueueSummaryRequest{Filter: filter}); ; {
		var piece admin.QueueSummary
		if err := c.Call(cmd.Context(), "queue.summary", r, &piece); err != nil {
			return out, err
		}
		out.Queues = piece.Queues
		for _, g := range piece.Groups {
			groups.Add(g)
		}
		if piece.Next == nil {
			out.Groups = groups.List()
			return out, nil
		}
		r.From = *piece.Next
	}
}

func printSummary(cmd *cobra.Command, s queueOverview, limit int) error {
	if limit > 0 && len(s.Groups) > limit {
		s.Groups, s.More = s.Groups[:limit], true
	}
	out := cmd.OutOrStdout()
	if wantsJSON(cmd) {
		return printJSON(out, s)
	}
	if _, err := fmt.Fprintln(out, queueSummary(s.Queues)); err != nil || len(s.Groups) == 0 {
		return err
	}
	rows := [][]string{strings.Fields("ENTRIES OLDEST QUEUE DOMAIN OWNERS REASON")}
	for _, g := range s.Groups {
		rows = append(rows, []string{strconv.Itoa(g.Entries), humanSpan(time.Since(g.Oldest)), g.Queue, plain(g.Domain), ownersOf(g), plain(g.Reason)})
	}
	if _, err := fmt.Fprintln(out); err != nil {
		return err
	}
	if err := printTable(out, rows); err != nil || !s.More {
		return err
	}
	_, err := fmt.Fprintf(out, "\nThere are more lines; use --limit 0 to print all.\n")
	return err
}

// ownersOf are the nodes that work on a group: "n1", or "n1:40 n2:2".
func ownersOf(g admin.QueueGroup) string {
	names := slices.Sorted(maps.Keys(g.Owners))
	if len(names) == 1 {
		return names[0]
	}
	for i, name := range names {
		names[i] = fmt.Sprintf("%s:%d", name, g.Owners[name])
	}
	return strings.Join(names, " ")
}
