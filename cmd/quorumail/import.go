package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/moving"
	"github.com/quorumail/quorumail/ops/moving/folders"
	"github.com/quorumail/quorumail/store"
)

func importCommand() *cobra.Command {
	c := &cobra.Command{Use: "import", Short: "Migrate mail from IMAP or files, and calendars and contacts from DAV",
		Long: `Import mail with its folders, flags and dates. The source is not modified, and
the password of the destination account is not needed.

You can interrupt an import and run it again. Messages that were already
imported are skipped, even if the user has since moved or deleted them. To
migrate, run the import once in advance, and again after new mail has started to
arrive here.

Everything that is skipped or doubtful is listed at the end, and the command
then exits with status 1. --dry-run shows the same report in advance.`}
	c.AddCommand(importIMAPCommand(), importDAVCommand(), importStatusCommand(), importStopCommand(),
		importFilesCommand("maildir", "Import Maildirs from Dovecot, Courier or Thunderbird", `  quorumail import maildir /srv/vmail/an an@example.org
  quorumail import maildir --list accounts.csv   # columns: address, path`),
		importFilesCommand("mbox", "Import mbox files, a Thunderbird profile, Google Takeout or Apple Mail exports", `  quorumail import mbox /var/mail/an an@example.org
  quorumail import mbox ~/.thunderbird/x1y2z3.default an@example.org
  quorumail import mbox takeout-001.zip an@example.org
  quorumail import mbox old.mbox an@example.org --into "Archive/2019"`),
		importFilesCommand("eml", "Import message files from readpst (Outlook), Zimbra, MDaemon or Kerio", `  readpst -e -o outlook mail.pst && quorumail import eml outlook an@example.org
  quorumail import eml zimbra-export.tgz an@example.org
  quorumail import eml contract.eml an@example.org --into Contracts`))
	return c
}

func withImportFlags(c *cobra.Command) *cobra.Command {
	f := c.Flags()
	f.String("list", "", "import the accounts listed in this CSV file, which has a header row")
	f.String("into", "", "import everything below this folder")
	f.Bool("seen", false, "mark all messages as read")
	f.Bool("ignore-quota", false, "import even if the account goes over its quota")
	f.Bool("reimport", false, "ignore earlier imports and import everything again; this can create duplicates")
	f.StringArray("exclude", nil, "leave out this folder and its subfolders; * matches any text (can be repeated)")
	f.Bool("dry-run", false, "show the folders, counts and problems of the import without storing anything")
	f.Bool("learn-spam", false, "afterwards, train the spam filter on the Inbox and Junk folders (default: ask on a terminal)")
	f.Int("parallel", 4, "number of folders to read concurrently")
	return withJSON(c)
}

// mover brings in the mail of one account.
type mover struct {
	moving.Mover
	open func(context.Context) (moving.Source, error)
}

func importFilesCommand(kind, short, example string) *cobra.Command {
	c := withImportFlags(&cobra.Command{Use: kind + " PATH ADDRESS", Short: short, Example: example, Args: cobra.MaximumNArgs(2),
		Long: short + ".\n\nThe format is detected from the contents of PATH, so the maildir, mbox and eml\ncommands are interchangeable. PATH may be a file, a directory, or a tar or zip\narchive.",
		RunE: func(cmd *cobra.Command, args []string) error {
			list, err := movers(cmd, args, "PATH ADDRESS", 0)
			if err != nil {
				return err
			}
			file, _ := cmd.Flags().GetString("list")
			rules, _ := cmd.Flags().GetStringArray("gmail-label")
			labels, err := folders.ParseGmailLabels(rules)
			if err != nil {
				return usageError{fmt.Errorf("--gmail-label %w", err)}
			}
			var all []mover
			for _, m := range list {
				if file == "" {
					m.Path = args[0]
				} else if m.Path == "" {
					return fmt.Errorf("%s, line %d: %s has no value in the \"path\" column", file, m.Line, m.Address)
				} else if !filepath.IsAbs(m.Path) {
					m.Path = filepath.Join(filepath.Dir(file), m.Path)
				}
				all = append(all, mover{m, func(ctx context.Context) (moving.Source, error) {
					return folders.OpenContext(ctx, m.Path, folders.Options{Account: m.Address, GmailLabels: labels})
				}})
			}
			return runImports(cmd, all)
		}})
	c.Flags().StringArray("gmail-label", nil, "the meaning of a Google Takeout label that is not recognized, such as Kikasha=Inbox (can be repeated)")
	return c
}

// movers are the accounts of --list, beside which the command line has so many words, or the one of the command line.
func movers(cmd *cobra.Command, args []string, usage string, withList int) ([]moving.Mover, error) {
	file, _ := cmd.Flags().GetString("list")
	if file == "" {
		if len(args) != 2 || !strings.Contains(args[1], "@") {
			return nil, usageError{fmt.Errorf("usage: %s %s, or --list FILE (see %s --help)", cmd.CommandPath(), usage, cmd.CommandPath())}
		}
		return []moving.Mover{{Address: args[1]}}, nil
	}
	if len(args) != withList {
		return nil, usageError{fmt.Errorf("with --list, give the addresses in the file and not on the command line (see %s --help)", cmd.CommandPath())}
	}
	raw, err := os.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("read --list: %w", err)
	}
	list, err := moving.ReadMovers(raw)
	if err != nil {
		return nil, fmt.Errorf("--list %s: %w", file, err)
	}
	return list, nil
}

// runImports brings in one account after the other, and tells what became of each.
func runImports(cmd *cobra.Command, all []mover) error {
	running, err := client(cmd)
	if err != nil {
		return err
	}
	defer running.Close()
	done := "imported"
	dry, _ := cmd.Flags().GetBool("dry-run")
	if dry {
		done = "would be imported"
	}
	learn, _ := cmd.Flags().GetBool("learn-spam")
	var finished []string
	err = moveAll(cmd, len(all), done, func(i int, p *moving.Progress) (moving.Report, error) {
		r, err := importOne(cmd, running, all[i], p)
		if err == nil && (r.Imported > 0 || learn) {
			finished = append(finished, r.Address)
		}
		return r, err
	})
	if dry || cmd.Context().Err() != nil {
		return err
	}
	return errors.Join(err, offerSpamTraining(cmd, finished))
}

func importOptions(cmd *cobra.Command, p *moving.Progress) (o moving.Options) {
	f := cmd.Flags()
	o.Into, _ = f.GetString("into")
	o.Seen, _ = f.GetBool("seen")
	o.OverQuota, _ = f.GetBool("ignore-quota")
	o.Again, _ = f.GetBool("reimport")
	o.Parallel, _ = f.GetInt("parallel")
	o.DryRun, _ = f.GetBool("dry-run")
	patterns, _ := f.GetStringArray("exclude")
	o.Exclude = moving.NewExclusions(patterns)
	o.Progress = p
	return o
}

func importOne(cmd *cobra.Command, running *admin.Client, m mover, p *moving.Progress) (moving.Report, error) {
	src, err := m.open(cmd.Context())
	if err != nil {
		return moving.Report{Address: m.Address}, err
	}
	o := importOptions(cmd, p)
	r, err := moving.Import(cmd.Context(), src, running, m.Address, o)
	if err == nil && o.DryRun && !o.OverQuota && r.Imported > 0 {
		err = checkImportFits(cmd.Context(), running, r)
	}
	return r, errors.Join(err, src.Close())
}

// checkImportFits fails a dry run if the real import would stop at the account's quota.
func checkImportFits(ctx context.Context, running *admin.Client, r moving.Report) error {
	var a admin.Account
	err := running.Call(ctx, "account.show", admin.AccountRequest{Address: r.Address}, &a)
	if errors.Is(err, store.ErrNotFound) {
		return nil // the report says so
	}
	if err != nil {
		return fmt.Errorf("check the quota: %w", err)
	}
	if a.LimitBytes > 0 && a.UsedBytes+r.Bytes > a.LimitBytes || a.LimitMessages > 0 && a.Messages+r.Imported > a.LimitMessages {
		return fmt.Errorf("the import would exceed the quota; raise it (quorumail account set %s --quota ...) or add --ignore-quota", r.Address)
	}
	return nil
}
