package main

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
)

func statisticsCommand() *cobra.Command {
	c := withJSON(&cobra.Command{Use: "statistics", Short: "Show mail volume, spam, queue age, latency and disk use over time", Args: cobra.NoArgs,
		Long: `Show the figures behind the charts of the admin UI, for all store nodes together.
Times in which nothing was recorded are left out. DISK is the fullest disk.`,
		Example: "  quorumail statistics --range month",
		RunE: func(cmd *cobra.Command, _ []string) error {
			var r admin.StatisticsRequest
			r.Range, _ = cmd.Flags().GetString("range")
			return query(cmd, "statistics", r, printStatistics)
		}})
	c.Flags().String("range", "day", "time to show: day, week or month")
	return c
}

func printStatistics(cmd *cobra.Command, s admin.Statistics) error {
	warnOfMissingNodes(cmd, "latest statistics", s.Unreachable, s.Outdated)
	duration := func(seconds *float64) string {
		if seconds == nil {
			return "-"
		}
		return time.Duration(*seconds * float64(time.Second)).Round(100 * time.Microsecond).String()
	}
	table := [][]string{{"TIME", "RECEIVED", "SENT", "REJECTED", "BOUNCED", "JUNK", "QUARANTINED", "QUEUE AGE", "WRITE", "DELIVERY", "DISK"}}
	for _, p := range s.Points {
		if p.Mail == nil {
			continue
		}
		row, disk := []string{p.Time.Format("2006-01-02 15:04")}, "-"
		for _, n := range []int64{p.Mail.Received, p.Mail.Sent, p.Mail.Rejected, p.Mail.Bounced, p.Mail.Junk, p.Mail.Quarantined} {
			row = append(row, fmt.Sprint(n))
		}
		if len(p.DiskPercent) > 0 {
			disk = fmt.Sprintf("%.1f%%", slices.Max(slices.Collect(maps.Values(p.DiskPercent))))
		}
		table = append(table, append(row, duration(p.QueueAgeSeconds), duration(p.WriteSeconds), duration(p.DeliverySeconds), disk))
	}
	return printTable(cmd.OutOrStdout(), table)
}
