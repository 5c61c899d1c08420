package main

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/health"
)

func doctorCommand() *cobra.Command {
	return withJSON(&cobra.Command{Use: "doctor", Short: "Diagnose problems on all nodes and suggest fixes", Args: cobra.NoArgs,
		Long: `Run diagnostics on every node, test each scanner, and check the queues, backups
and DNS records. The command changes nothing.

It exits with status 0 if there are no problems (advice does not count), 1 if it
finds a problem, and 75 if this node is unreachable.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			d, err := call[admin.Diagnosis](cmd, "doctor", admin.Empty{})
			if err != nil {
				return err
			}
			if wantsJSON(cmd) {
				err = printJSON(cmd.OutOrStdout(), d)
			}
			printDiagnosis(cmd, d)
			if len(d.Findings) > 0 {
				return errors.Join(err, fmt.Errorf("%s found", plural(len(d.Findings), "problem", "problems")))
			}
			say(cmd, "no problems found on %s", strings.Join(d.Examined, ", "))
			return err
		}})
}

// printDiagnosis does without verdict, severities and codes where the node's program is older.
func printDiagnosis(cmd *cobra.Command, d admin.Diagnosis) {
	if d.Verdict != "" {
		say(cmd, "%s\n", d.Verdict)
	}
	for _, f := range slices.Concat(d.Findings, d.Advice) {
		say(cmd, "%s: %s [%s, reported by %s]\n  fix: %s\n", cmp.Or(f.Severity, health.Warning), f.Problem, cmp.Or(f.Code, f.Topic), strings.Join(f.Nodes, ", "), f.Remedy)
	}
}
