package main

import (
	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
)

func profileCommand() *cobra.Command {
	c := &cobra.Command{Use: "profile KIND", Short: "Write a pprof profile (cpu, heap, allocs, goroutine, mutex, block) to stdout",
		Args: cobra.ExactArgs(1), Example: "  quorumail admin profile cpu --seconds 10 >cpu.pprof", RunE: func(cmd *cobra.Command, args []string) error {
			seconds, _ := cmd.Flags().GetInt("seconds")
			p, err := call[admin.Profile](cmd, "profile", admin.ProfileRequest{Kind: args[0], Seconds: seconds})
			if err != nil {
				return err
			}
			_, err = cmd.OutOrStdout().Write(p.Data)
			return err
		}}
	c.Flags().Int("seconds", 10, "duration of a cpu profile in seconds")
	return c
}
