package main

import (
	"cmp"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
)

func jobCommand() *cobra.Command {
	c := &cobra.Command{Use: "job", Short: "Resume jobs after a restore, recovery or promotion",
		Long: `A restored, recovered or promoted cluster pauses the jobs that would act on the
outside world, such as fetching mail and renewing certificates. Resume them if
this cluster replaces the former one. Leave them paused in a test.`,
		Example: `  quorumail job list
  quorumail job resume --all
  quorumail job resume acme`}
	var r admin.JobRequest
	resume := &cobra.Command{Use: "resume [NAME]", Short: "Resume a paused job, or all of them", Args: cobra.MaximumNArgs(1), RunE: func(cmd *cobra.Command, args []string) error {
		r.Name = strings.Join(args, "")
		return query(cmd, "job.resume", r, printPausedJobs)
	}}
	resume.Flags().BoolVar(&r.All, "all", false, "resume all jobs that need no separate decision")
	c.AddCommand(withJSON(&cobra.Command{Use: "list", Short: "List the paused jobs", Args: cobra.NoArgs, RunE: func(cmd *cobra.Command, _ []string) error {
		return query(cmd, "job.list", admin.Empty{}, printPausedJobs)
	}}), withJSON(resume))
	return c
}

func printPausedJobs(cmd *cobra.Command, jobs []admin.PausedJob) error {
	if len(jobs) == 0 {
		say(cmd, "No jobs are paused.")
		return nil
	}
	rows := [][]string{{"STILL PAUSED", "RESUME WITH"}}
	for _, j := range jobs {
		rows = append(rows, []string{j.Name, "quorumail " + cmp.Or(j.Command, "job resume "+j.Name)})
	}
	return printTable(cmd.OutOrStdout(), rows)
}
