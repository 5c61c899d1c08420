package main

import (
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/queue/reports"
)

func reportsCommand() *cobra.Command {
	var r admin.ReportsRequest
	c := withJSON(&cobra.Command{Use: "reports", Short: "Summarize DMARC and TLS reports about your domains", Args: cobra.NoArgs,
		Long: `Summarize the daily reports that other mail providers send about your domains:
who sent mail using them (DMARC), and whether TLS connections to your servers
succeeded (TLS-RPT).

Reports are read from mail to the addresses in reports.addresses or, by default,
to each domain's postmaster. Your DNS records must request the reports.`,
		Example: "  quorumail reports\n  quorumail reports --domain example.org --days 7 --json",
		RunE: func(cmd *cobra.Command, _ []string) error {
			return query(cmd, "reports", r, func(cmd *cobra.Command, all admin.Reports) error {
				if all.Warning != "" {
					fmt.Fprintln(cmd.ErrOrStderr(), "warning:", all.Warning)
				}
				return printReports(cmd.OutOrStdout(), all)
			})
		}})
	c.Flags().StringVar(&r.Domain, "domain", "", "only this domain and its subdomains")
	c.Flags().IntVar(&r.Days, "days", 30, "number of days to include")
	c.AddCommand(withJSON(&cobra.Command{Use: "send", Short: "Send today's outgoing DMARC and TLS reports now", Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return queryFields(cmd, "reports.send", admin.Empty{}, func(sent admin.ReportsSent) [][]string {
				return [][]string{{"reports queued", fmt.Sprint(sent.Queued)}}
			})
		}}))
	return c
}

// shownSources is how many rows a table has; --json has more.
const shownSources = 15

func printReports(out io.Writer, all admin.Reports) error {
	since := all.Since.Format(time.DateOnly)
	if len(all.Domains) == 0 {
		fmt.Fprintf(out, "No reports since %s. To receive reports, set rua= in your _dmarc and _smtp._tls records to the postmaster or to an address in reports.addresses.\n", since)
	}
	for _, s := range all.Domains {
		var reporters []string
		for _, r := range s.Reporters[:min(len(s.Reporters), shownSources)] {
			reporters = append(reporters, r.Name)
		}
		fmt.Fprintf(out, "%s, %s since %s: %d passed, %d failed\n", s.Domain, strings.ToUpper(string(s.Kind)), since, s.Passed, s.Failed)
		fmt.Fprintf(out, "reports: %d, from %s\n", s.Reports, strings.Join(reporters, ", "))
		if err := printTable(out, sourceRows(s)); err != nil {
			return err
		}
		if len(s.Sources) > shownSources || len(s.Reporters) > shownSources {
			fmt.Fprintln(out, "use --json to see more")
		}
		fmt.Fprintln(out)
	}
	return nil
}

func sourceRows(s reports.Summary) (rows [][]string) {
	for i, x := range s.Sources[:min(len(s.Sources), shownSources)] {
		header, row := "CLIENT PASSED FAILED BLOCKED", []string{x.Name, fmt.Sprint(x.Passed), fmt.Sprint(x.Failed), fmt.Sprint(x.Stopped)}
		if s.Kind == reports.TLS {
			header, row = "SERVER FAILED PROBLEM", []string{x.Name, fmt.Sprint(x.Failed), x.Problem}
		}
		if i == 0 {
			rows = append(rows, strings.Fields(header))
		}
		rows = append(rows, row)
	}
	return rows
}
