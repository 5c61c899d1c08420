package main

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/config"
)

func configCommand() *cobra.Command {
	c := &cobra.Command{Use: "config", Short: "Check or print the node's configuration file"}
	check := &cobra.Command{Use: "check [FILE]", Short: "Check a configuration file for errors", Args: cobra.MaximumNArgs(1),
		Long: `Check a configuration file and the resources that it names on this machine: the
certificate, the data directory and the ports.

The command changes nothing. It exits with status 0 if a node could start.`,
		Example: `  quorumail config check
  quorumail config check ./node.toml`,
		RunE: func(cmd *cobra.Command, args []string) error {
			path, _ := cmd.Flags().GetString("config")
			if len(args) == 1 {
				path = args[0]
			}
			if err := config.Check(path, time.Now()); err != nil {
				return explainMissing(path, err)
			}
			fmt.Fprintf(cmd.OutOrStdout(), "%s: OK\n", path)
			return nil
		}}
	show := &cobra.Command{Use: "show", Short: "Print the effective configuration, or the documented defaults", Args: cobra.NoArgs,
		Example: `  quorumail config show
  quorumail config show --defaults > node.toml`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if defaults, _ := cmd.Flags().GetBool("defaults"); defaults {
				return printText(cmd, config.Defaults())
			}
			path, _ := cmd.Flags().GetString("config")
			text, err := config.InForce(path)
			if err != nil {
				return explainMissing(path, err)
			}
			return printText(cmd, text)
		}}
	show.Flags().Bool("defaults", false, "print every key with its default and description")
	c.AddCommand(check, show)
	return c
}
