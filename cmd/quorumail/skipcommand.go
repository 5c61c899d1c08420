package main

import (
	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/node/offline"
	"github.com/quorumail/quorumail/store/state"
)

func skipCommand() *cobra.Command {
	return withJSON(&cobra.Command{Use: "skip-command ID", Short: "Skip a change that stops every node at every start", Args: cobra.ExactArgs(1), RunE: runSkipCommand,
		Long: `Make this node skip one command of the replicated log from its next start on. Use
it only if all nodes stop with an error that names this command and its ID. Run
it with the same ID on every node, including witnesses, replicas and nodes that
are down, and then start them.

The node saves the command to a file and does not carry it out. No client was
told that the command had succeeded. The nodes then compare their data, and a
node that has not skipped the command is rebuilt from the others.`,
		Example: "  sudo quorumail skip-command 5f0c7e1ab2d94c3e8a61b07d42f9c355-1207"})
}

func runSkipCommand(cmd *cobra.Command, args []string) error {
	id, err := state.ParseCommandID(args[0])
	if err != nil {
		return usageError{err}
	}
	cfg, err := loadConfig(cmd)
	if err != nil {
		return err
	}
	var out struct {
		File string `json:"file"`
	}
	if err := asNodeUser(cfg.DataDir, func() (err error) {
		out.File, err = offline.SkipCommand(cfg.DataDir, id)
		return err
	}); err != nil {
		return err
	}
	if wantsJSON(cmd) {
		return printJSON(cmd.OutOrStdout(), out)
	}
	say(cmd, "%s will skip the command from its next start on, and save it in %s.\nDo the same on every other node, and then start them all.", cfg.Name, out.File)
	return nil
}
