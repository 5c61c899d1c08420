package main

import (
	"fmt"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/moving"
	"github.com/quorumail/quorumail/ops/moving/folders"
)

func exportCommand() *cobra.Command {
	c := &cobra.Command{Use: "export", Short: "Export mail to Maildir or mbox files",
		Long: `Export an account's mail with its folders, flags and dates. Other mail software
can read the files, and "quorumail import" restores them unchanged.`}
	c.AddCommand(exportFilesCommand("maildir", "Export to a Maildir, as used by Dovecot and Courier", func(dir, account string) (moving.Sink, error) { return folders.NewMaildir(dir, account) }),
		exportFilesCommand("mbox", "Export to one mbox file per folder, for Thunderbird, Apple Mail or mutt", func(dir, account string) (moving.Sink, error) { return folders.NewMbox(dir, account) }))
	return c
}

func exportFilesCommand(kind, short string, sink func(dir, account string) (moving.Sink, error)) *cobra.Command {
	c := withJSON(&cobra.Command{Use: kind + " ADDRESS DIR", Short: short, Args: cobra.RangeArgs(1, 2),
		Long: short + ".\n\nDIR must be new or empty.",
		Example: fmt.Sprintf(`  quorumail export %[1]s an@example.org /srv/out/an
  quorumail export %[1]s --all /srv/out   # one subdirectory per account`, kind),
		RunE: func(cmd *cobra.Command, args []string) error {
			running, err := client(cmd)
			if err != nil {
				return err
			}
			defer running.Close()
			accounts, dirs := []string{args[0]}, []string{args[len(args)-1]}
			all, _ := cmd.Flags().GetBool("all")
			if all == (len(args) == 2) || !all && !strings.Contains(args[0], "@") {
				return usageError{fmt.Errorf("usage: %s ADDRESS DIR, or --all DIR (see %s --help)", cmd.CommandPath(), cmd.CommandPath())}
			}
			if all {
				list, err := call[[]admin.Account](cmd, "account.list", admin.Empty{})
				if err != nil {
					return err
				}
				accounts, dirs = nil, nil
				for _, a := range list {
					accounts, dirs = append(accounts, a.Address), append(dirs, filepath.Join(args[0], strings.ReplaceAll(a.Address, "/", "_")))
				}
			}
			return moveAll(cmd, len(accounts), "exported", func(i int, p *moving.Progress) (moving.Report, error) {
				out, err := sink(dirs[i], accounts[i])
				if err != nil {
					return moving.Report{Address: accounts[i]}, err
				}
				r, err := moving.Export(cmd.Context(), running, accounts[i], out, p)
				return r, err
			})
		}})
	c.Flags().Bool("all", false, "export all accounts, each to its own subdirectory")
	return c
}
