package main

import (
	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/cmd/quorumail/internal/container"
	"github.com/quorumail/quorumail/internal/doctext"
	"github.com/quorumail/quorumail/ops/node"
)

func serveCommand() *cobra.Command {
	o := node.Options{Version: programVersion(), Extractor: doctext.Extractor{}}
	c := &cobra.Command{Use: "serve", Short: "Run the mail server node", Args: cobra.NoArgs, RunE: func(cmd *cobra.Command, _ []string) error {
		cfg, err := loadConfig(cmd)
		if err != nil {
			return err
		}
		o.ConfigFile, _ = cmd.Flags().GetString("config")
		if err := container.RefuseSetup(o.ConfigFile); err != nil && o.Init {
			return usageError{err}
		}
		ctx, err := prepare(cmd)
		if err != nil {
			return err
		}
		return node.Serve(ctx, cfg, o)
	}}
	devFlags(c)
	c.Flags().BoolVar(&o.Init, "init", false, "first start only: create a new cluster")
	c.Flags().StringVar(&o.Join, "join", "", "first start only: join a cluster with this token from \"quorumail invite\"")
	return c
}
