package main

import (
	"cmp"
	"math"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
)

func auditCommand() *cobra.Command {
	var q admin.AuditQuery
	c := withJSON(&cobra.Command{Use: "audit [TEXT]", Short: "Show the audit log, newest first", Args: cobra.MaximumNArgs(1),
		Long: `Show the audit log of all nodes, newest first: what administrators changed, and
whose mail they read. TEXT limits the output to entries that contain it.

The outcome "unknown" means that the action is still in progress, or that its
node crashed or lost quorum. The action may have taken effect.`,
		Example: `  quorumail audit an@example.org
  quorumail audit --method account --since 7d
  quorumail audit --limit 0 --json > audit.json`,
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			q.Text = strings.Join(args, "")
			if q.Since, err = searchTime(cmd, "since", 0); err != nil {
				return err
			}
			if q.Until, err = searchTime(cmd, "until", 1); err != nil {
				return err
			}
			page, err := readAuditLog(cmd, q)
			if err != nil {
				return err
			}
			return showAuditLog(cmd, page)
		}})
	c.Flags().StringVar(&q.Who, "actor", "", "only actions by administrators or tokens whose name contains this text")
	c.Flags().StringVar(&q.Method, "method", "", "only this API method or method family, such as account or account.passwd")
	c.Flags().StringVar(&q.Domain, "domain", "", "only actions on this domain and its addresses")
	c.Flags().StringVar(&q.Outcome, "outcome", "", "only this outcome: done, failed, denied or unknown")
	c.Flags().String("since", "", "start at this date (2026-03-01), time (RFC 3339) or age (12h, 7d)")
	c.Flags().String("until", "", "end at this date (inclusive), time or age")
	c.Flags().StringVar(&q.Before, "before", "", "only entries older than the entry with this ID")
	c.Flags().IntVar(&q.Limit, "limit", 50, "maximum number of entries; 0 for all")
	return c
}

// readAuditLog joins as many pages as the limit asks for.
func readAuditLog(cmd *cobra.Command, q admin.AuditQuery) (admin.AuditPage, error) {
	all, limit := admin.AuditPage{Entries: []admin.AuditEntry{}}, cmp.Or(q.Limit, math.MaxInt32)
	c, err := client(cmd) // one for all pages
	if err != nil {
		return all, err
	}
	defer c.Close()
	for {
		var page admin.AuditPage
		q.Limit = limit - len(all.Entries)
		err := c.Call(cmd.Context(), "audit.list", q, &page)
		all.Entries, all.Next, q.Before = append(all.Entries, page.Entries...), page.Next, page.Next
		if err != nil || page.Next == "" || len(all.Entries) >= limit {
			return all, err
		}
	}
}

func showAuditLog(cmd *cobra.Command, page admin.AuditPage) error {
	var rows [][]string
	for _, e := range page.Entries {
		rows = append(rows, []string{e.Time.Local().Format(time.DateTime), e.Node, plain(e.Who), cmp.Or(e.From, e.Via), e.Outcome, e.Method, plain(strings.TrimSpace(e.Subject + " " + e.Text))})
	}
	err := show(cmd, page, "TIME NODE ACTOR FROM OUTCOME METHOD DETAILS", rows)
	if page.Next != "" {
		say(cmd, "To see older entries, add --before %s", page.Next)
	}
	return err
}
