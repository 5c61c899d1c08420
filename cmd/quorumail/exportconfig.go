package main

import (
	"encoding/json"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/cmd/quorumail/internal/siteconfig"
)

func exportConfigCommand() *cobra.Command {
	c := &cobra.Command{Use: "export-config [FILE]", Short: `Write the site's configuration as a file for "apply"`,
		Long: `Write the domains, accounts, shared mailboxes, aliases, groups, policy rules,
routes, settings, mailing lists, rooms, webhooks and policies such as retention
as YAML, to FILE or to standard output.

The file contains no passwords or keys, and is not a backup. It omits the URLs
of webhooks, and the addresses that LDAP or SCIM manages.`,
		Example: "  quorumail export-config site.yaml",
		Args:    cobra.MaximumNArgs(1), RunE: runExportConfig}
	c.Flags().Bool("json", false, "write JSON instead of YAML")
	return c
}

func runExportConfig(cmd *cobra.Command, args []string) error {
	api, err := client(cmd)
	if err != nil {
		return err
	}
	defer api.Close()
	site, err := siteconfig.Read(cmd.Context(), api, nil)
	if err != nil {
		return err
	}
	content, err := encodeSite(cmd, site)
	if err != nil {
		return err
	}
	for _, omitted := range site.Omissions() {
		fmt.Fprintln(cmd.ErrOrStderr(), "Not exported:", omitted)
	}
	if len(args) == 0 || args[0] == "-" {
		return printText(cmd, string(content))
	}
	return writePrivately(args[0], content)
}

func encodeSite(cmd *cobra.Command, site *siteconfig.Site) ([]byte, error) {
	if !wantsJSON(cmd) {
		return site.Export()
	}
	content, err := json.MarshalIndent(site, "", "  ")
	return append(content, '\n'), err
}
