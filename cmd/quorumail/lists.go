package main

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/directory/listfile"
	"github.com/quorumail/quorumail/store/durable"
)

const listImportHelp = `
The command shows the planned changes and applies them when you confirm or give
--yes. It never removes anything and is safe to run again. Whatever is rejected,
skipped or in doubt is reported, and the command then exits with status 1. Use -
as FILE to read standard input.`

func importAccountsCommand() *cobra.Command {
	c := listImportCommand("account", &cobra.Command{Short: "Create and update accounts from CSV, Excel or another server's export",
		Long: `Create and update accounts from a CSV file or an Excel workbook (.xlsx) with
columns such as email, name, password and quota. The command also reads the user
exports of Google Workspace, Microsoft 365, Exchange, Kerio Connect, Zimbra and
cPanel, and Dovecot's passwd-file.

A password may be a hash from another server. New accounts without a password,
or with a placeholder such as ****, get a random one, which is written to a file
first. The password of an existing account is never changed.
` + listImportHelp,
		Example: "  quorumail account import staff.csv\n  quorumail account import /etc/dovecot/users --domain example.org --yes"})
	c.Flags().String("passwords", "", "file to which generated passwords are added (default: staff-passwords.csv next to staff.csv)")
	return c
}

func importAliasesCommand() *cobra.Command {
	return listImportCommand("alias", &cobra.Command{Short: "Import aliases and groups from CSV, /etc/aliases or a Postfix virtual map",
		Long: `Create and update aliases and groups from /etc/aliases, a Postfix virtual map,
or a CSV file or Excel workbook (.xlsx) with the columns address and targets.
Import the accounts first.
` + listImportHelp,
		Example: "  quorumail alias import /etc/aliases --domain example.org\n  quorumail alias import /etc/postfix/virtual --yes"})
}

func listImportCommand(noun string, c *cobra.Command) *cobra.Command {
	var r admin.ListRequest
	c.Use, c.Args = "import FILE", cobra.ExactArgs(1)
	c.Flags().StringVar(&r.Domain, "domain", "", "domain for names that have none (default: the only configured domain)")
	c.Flags().StringVar(&r.Encoding, "encoding", "", "character encoding of the file, such as windows-1258, tcvn3, vni or viscii (default: detected)")
	c.Flags().StringVar(&r.Sheet, "sheet", "", "name of the sheet to read from a workbook (default: the first one that holds a list)")
	c.Flags().Bool("dry-run", false, "show what would change without changing anything")
	c.RunE = func(cmd *cobra.Command, args []string) (err error) {
		r.Name = filepath.Base(args[0])
		if r.File, err = readInput(cmd, args[0], listfile.MaxBytes); err != nil { // The node rejects a larger file.
			return err
		}
		report, err := importList(cmd, noun, r, passwordsPath(cmd, args[0]))
		if err != nil {
			return fmt.Errorf("%s: %w", args[0], err)
		}
		return report.conclude(cmd)
	}
	return withJSON(withYes(c))
}

// importList previews a list, and imports it if that is wanted.
func importList(cmd *cobra.Command, noun string, r admin.ListRequest, passwords string) (report listReport, err error) {
	if r.Passwords, err = readIfThere(passwords); err != nil {
		return report, err
	}
	preview, err := call[listReport](cmd, noun+".import.preview", r)
	if err != nil {
		return report, err
	}
	if err := preview.printPlan(cmd); err != nil || onlyPreview(cmd, preview) {
		return preview, err
	}
	if err := confirm(cmd, "This imports the list"); err != nil {
		return report, err
	}
	if preview.Passwords != nil {
		if err := keepPasswords(passwords, r.Passwords, preview.Passwords); err != nil {
			return report, fmt.Errorf("nothing was changed because the generated passwords cannot be saved (choose a file with --passwords): %w", err)
		}
		r.Passwords = preview.Passwords
	}
	if len(r.Passwords) == 0 {
		passwords = ""
	} else {
		say(cmd, "the generated passwords are in %s; give them to the users, then delete the file", passwords)
	}
	if report, err = call[listReport](cmd, noun+".import", r); err != nil {
		return report, err
	}
	report.PasswordsFile = passwords
	report.printRefusals(cmd, preview.Lines)
	return report, nil
}

// onlyPreview tells whether nothing is to be changed, or nobody is there to agree to it.
func onlyPreview(cmd *cobra.Command, preview listReport) bool {
	dry, _ := cmd.Flags().GetBool("dry-run")
	yes, _ := cmd.Flags().GetBool("yes")
	_, person := terminal(cmd)
	return dry || !yes && (!person || wantsJSON(cmd) || !preview.hasWork())
}

// passwordsPath is "" for a command without passwords.
func passwordsPath(cmd *cobra.Command, list string) string {
	if path, err := cmd.Flags().GetString("passwords"); err != nil || path != "" {
		return path
	}
	if list == "-" || strings.HasPrefix(list, "/dev/") {
		list = "accounts"
	}
	return strings.TrimSuffix(list, filepath.Ext(list)) + "-passwords.csv"
}

func readIfThere(path string) ([]byte, error) {
	info, err := os.Stat(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if err == nil && (!info.Mode().IsRegular() || info.Size() > listfile.MaxBytes) {
		return nil, fmt.Errorf("%s cannot be used as a password file: it is too large or not a regular file", path)
	}
	return os.ReadFile(path)
}

// keepPasswords makes the passwords durable before any account has one of them.
func keepPasswords(path string, before, after []byte) error {
	now, err := readIfThere(path)
	if err != nil {
		return err
	}
	if !bytes.Equal(now, before) {
		return fmt.Errorf("another import has written %s in the meantime", path)
	}
	return writePrivately(path, after)
}

// writePrivately replaces a file by one for its owner alone. A link or a device such as /dev/stdout is not replaced.
func writePrivately(path string, data []byte) error {
	if info, err := os.Lstat(path); err == nil && !info.Mode().IsRegular() {
		return fmt.Errorf("%s is not a regular file", path)
	}
	return durable.WriteFile(path, data, 0o600)
}

func exportAccountsCommand() *cobra.Command {
	c := listExportCommand("account", "accounts")
	c.Flags().Bool("hashes", false, "include password hashes, in the format that Dovecot and \"import\" read")
	return c
}

func listExportCommand(noun, what string) *cobra.Command {
	var r admin.ListExportRequest
	c := &cobra.Command{Use: "export [FILE]", Short: "Export " + what + " as CSV", Args: cobra.MaximumNArgs(1),
		Example: fmt.Sprintf("  quorumail %s export list.csv\n  quorumail %[1]s export --domain example.org --separator tab", noun),
		RunE: func(cmd *cobra.Command, args []string) error {
			method := noun + ".export"
			if hashes, _ := cmd.Flags().GetBool("hashes"); hashes {
				method += "-hashes"
			}
			list, err := call[admin.ListExport](cmd, method, r)
			if err != nil {
				return err
			}
			if len(args) == 1 && args[0] != "-" {
				if err := writePrivately(args[0], []byte(list.CSV)); err != nil {
					return err
				}
				return showFields(cmd, map[string]any{"file": args[0], "count": list.Count}, [][]string{{args[0], fmt.Sprint(list.Count, " ", what)}})
			}
			if wantsJSON(cmd) {
				return printJSON(cmd.OutOrStdout(), list)
			}
			return printText(cmd, list.CSV)
		}}
	c.Flags().StringVar(&r.Domain, "domain", "", "export only this domain")
	c.Flags().StringVar(&r.Separator, "separator", ",", "field separator: \",\", \"tab\" or \";\" (which Excel expects in some locales, such as Vietnamese)")
	return withJSON(c)
}
