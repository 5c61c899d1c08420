package main

import (
	"context"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/dev"
)

func devCommand() *cobra.Command {
	o, also := dev.Options{}, ""
	c := &cobra.Command{Use: "dev", Short: "Run a local test cluster", Args: cobra.NoArgs,
		Long: `Run a test cluster on this machine. Each node is a separate process and listens
on loopback only.

The first run creates a domain and two accounts with random passwords, and
delivers a few messages. Without --json, it also adds two rooms and a few
events. Later runs reuse that data. The nodes stop when this command exits, even
if it is killed.`,
		Example: `  quorumail dev
  quorumail dev --nodes 3 --dir /tmp/try --accounts 8 --json
  quorumail dev --nodes 2 --witness --replica
  quorumail dev restart n2 --dir /tmp/try`,
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			if !cmd.Flags().Changed("nodes") {
				o.Nodes = 0
			}
			if o.Bin, err = ownFile(); err != nil {
				return err
			}
			if also != "" {
				text, err := fileText(also)
				if err != nil {
					return fmt.Errorf("read --extra-config: %w", err)
				}
				o.Also = "\n" + text
			}
			o.Out, o.Err = unescaped(cmd.OutOrStdout()), unescaped(cmd.ErrOrStderr()) // It draws a status line.
			return dev.Run(cmd.Context(), o)
		}}
	c.Flags().IntVar(&o.Nodes, "nodes", dev.DefaultNodes, "number of store nodes, 1 to 9; an existing cluster keeps its size")
	c.Flags().BoolVar(&o.Witness, "witness", false, "add a witness; --nodes then defaults to 2")
	c.Flags().BoolVar(&o.Replica, "replica", false, "add an off-site replica")
	c.PersistentFlags().StringVar(&o.Dir, "dir", ".quorumail-dev", "directory for the cluster's data, configuration and logs")
	c.Flags().IntVar(&o.Accounts, "accounts", 0, "number of additional accounts (u000@example.test, ...), which share one password")
	c.Flags().StringVar(&also, "extra-config", "", "file to append to each node's configuration, for example to set name servers")
	c.Flags().BoolVar(&o.JSON, "json", false, "print only one line of JSON, when the cluster is ready")
	c.AddCommand(&cobra.Command{Use: "restart NODE", Short: "Restart a killed node of a running test cluster", Args: cobra.ExactArgs(1),
		Example: "  quorumail dev restart n2 --dir /tmp/try",
		RunE: func(cmd *cobra.Command, args []string) error {
			bin, err := ownFile()
			if err != nil {
				return err
			}
			return dev.Restart(cmd.Context(), o.Dir, args[0], bin, cmd.OutOrStdout())
		}})
	return c
}

func ownFile() (string, error) {
	bin, err := os.Executable()
	if err != nil {
		return "", fmt.Errorf("locate the quorumail executable: %w", err)
	}
	return bin, nil
}

// devFlags are what "dev" tells the nodes that it starts.
func devFlags(serve *cobra.Command) {
	serve.Flags().String("dev-lock", "", "exit when the process that has locked this file exits")
	_ = serve.Flags().MarkHidden("dev-lock") // fails only for a flag that is not there
}

// prepare checks what the configuration names on this machine before anything is opened, and makes the context that ends the node.
func prepare(cmd *cobra.Command) (context.Context, error) {
	path, _ := cmd.Flags().GetString("config")
	useNodeLog(path)
	if err := config.CheckFiles(path); err != nil {
		return nil, err
	}
	lock, _ := cmd.Flags().GetString("dev-lock")
	if lock == "" {
		return cmd.Context(), nil
	}
	return dev.Follow(cmd.Context(), lock, func() { os.Exit(exitFailed) })
}
