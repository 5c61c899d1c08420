package main

import "github.com/spf13/cobra"

func containerCommand() *cobra.Command {
	return &cobra.Command{Use: "container", Hidden: true}
}
