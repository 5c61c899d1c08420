package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/moving"
	"github.com/quorumail/quorumail/ops/moving/folders"
	"github.com/quorumail/quorumail/ops/moving/remote"
	"github.com/quorumail/quorumail/protocol/textfile"
)

func importCommand() *cobra.Command {
	c := &cobra.Command{Use: "import", Short: "Migrate mail from an IMAP server, or from Maildir, mbox or EML files",
		Long: `Import mail with its folders, flags and dates. The source is not modified, and
the password of the destination account is not needed.

You can interrupt an import and run it again. Messages that were already
imported are skipped, even if the user has since moved or deleted them. To
migrate, run the import once in advance, and again after new mail has started to
arrive here.`}
	c.AddCommand(importIMAPCommand(),
		importFilesCommand("maildir", "Import Maildirs from Dovecot, Courier or Thunderbird", `  quorumail import maildir /srv/vmail/an an@example.org
  quorumail import maildir --list accounts.csv   # columns: address, path`),
		importFilesCommand("mbox", "Import mbox files, a Thunderbird profile, Google Takeout or Apple Mail exports", `  quorumail import mbox /var/mail/an an@example.org
  quorumail import mbox ~/.thunderbird/x1y2z3.default an@example.org
  quorumail import mbox "Takeout/Mail/All mail Including Spam and Trash.mbox" an@example.org
  quorumail import mbox old.mbox an@example.org --into "Archive/2019"`),
		importFilesCommand("eml", "Import .eml or .emlx files, such as Outlook mail converted by readpst", `  readpst -e -o outlook mail.pst && quorumail import eml outlook an@example.org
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
	f.Bool("dry-run", false, "only list the folders and their destinations")
	f.Int("parallel", 4, "number of folders to read concurrently")
	return withJSON(c)
}

// mover brings in the mail of one account.
type mover struct {
	moving.Mover
	open func(context.Context) (moving.Source, error)
}

func importFilesCommand(kind, short, example string) *cobra.Command {
	return withImportFlags(&cobra.Command{Use: kind + " PATH ADDRESS", Short: short, Example: example, Args: cobra.MaximumNArgs(2),
		Long: short + ".\n\nThe format is detected from the contents of PATH, so the maildir, mbox and eml\ncommands are interchangeable.",
		RunE: func(cmd *cobra.Command, args []string) error {
			list, err := movers(cmd, args, "PATH ADDRESS", 0)
			if err != nil {
				return err
			}
			file, _ := cmd.Flags().GetString("list")
			var all []mover
			for _, m := range list {
				if file == "" {
					m.Path = args[0]
				} else if m.Path == "" {
					return fmt.Errorf("%s, line %d: %s has no value in the \"path\" column", file, m.Line, m.Address)
				} else if !filepath.IsAbs(m.Path) {
					m.Path = filepath.Join(filepath.Dir(file), m.Path)
				}
				all = append(all, mover{m, func(context.Context) (moving.Source, error) {
					return folders.Open(m.Path, folders.Options{Account: m.Address})
				}})
			}
			return runImports(cmd, all)
		}})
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

func importIMAPCommand() *cobra.Command {
	c := withImportFlags(&cobra.Command{Use: "imap HOST[:PORT] ADDRESS", Short: "Import mail from another IMAP server", Args: cobra.RangeArgs(1, 2),
		Long: `Import an account's mail from another IMAP server. Connections use TLS by
default.

The password for the source server is prompted for, or read from --password-file
or standard input. With --list, either add a "password" column or use
--master-user, whose password opens all accounts.`,
		Example: `  quorumail import imap mail.old.example an@example.org
  quorumail import imap mail.old.example an@example.org --user an.nguyen --password-file password.txt
  quorumail import imap mail.old.example --list accounts.csv   # columns: address, user, password
  quorumail import imap mail.old.example --list accounts.csv --master-user admin --password-file password.txt
  quorumail import imap imap.gmail.com an@example.org --user an@gmail.com   # needs a Google app password
  quorumail import imap outlook.office365.com an@example.org --token-file token.txt`,
		RunE: importIMAP})
	f := c.Flags()
	f.String("user", "", "login name on the source server (default: ADDRESS)")
	f.String("master-user", "", "log in as this master user on behalf of the account (SASL PLAIN authorization identity, as in Dovecot and Cyrus)")
	f.String("password-file", "", "read the password from the first line of this file")
	f.String("token-file", "", "log in with the OAuth 2.0 access token (XOAUTH2) in this file, which is read at each login")
	f.String("security", "", "\"tls\" (default, port 993), \"starttls\" (default for port 143) or \"none\", which sends the password unencrypted")
	f.String("ca", "", "trust the CA certificates in this PEM file instead of the system's")
	return withPassword(c)
}

func importIMAP(cmd *cobra.Command, args []string) error {
	list, err := movers(cmd, args, "HOST[:PORT] ADDRESS", 1)
	if err != nil {
		return err
	}
	base, err := imapConfig(cmd, args[0])
	if err != nil {
		return err
	}
	file, _ := cmd.Flags().GetString("password-file")
	stdin, _ := cmd.Flags().GetBool("password-stdin")
	asks := base.TokenFile == "" && (base.Master != "" || list[0].Line == 0 || file != "" || stdin)
	if asks {
		if base.Password, err = sourcePassword(cmd); err != nil {
			return err
		}
	}
	user, _ := cmd.Flags().GetString("user")
	var all []mover
	for _, m := range list {
		c := base
		for _, c.User = range []string{m.User, user, m.Address} {
			if c.User != "" {
				break
			}
		}
		if !asks {
			c.Password = m.Password
		}
		if c.Password == "" && c.TokenFile == "" {
			return fmt.Errorf("line %d of --list: %s has no password; add a \"password\" column or use --master-user", m.Line, m.Address)
		}
		all = append(all, mover{m, func(ctx context.Context) (moving.Source, error) { return remote.Open(ctx, c) }})
	}
	return runImports(cmd, all)
}

// imapConfig reads where the other server is, and how its connections are protected.
func imapConfig(cmd *cobra.Command, where string) (c remote.Config, err error) {
	flags := cmd.Flags()
	security, _ := flags.GetString("security")
	host, port, err := net.SplitHostPort(where)
	if err != nil {
		if host, port = strings.Trim(where, "[]"), "993"; security != "" && security != string(remote.TLS) {
			port = "143"
		}
	}
	if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 || host == "" {
		return c, usageError{fmt.Errorf("invalid server %q: use HOST or HOST:PORT, such as mail.example.org:993", where)}
	}
	if security == "" {
		if security = string(remote.TLS); port == "143" {
			security = string(remote.STARTTLS)
		}
	}
	c = remote.Config{Address: net.JoinHostPort(host, port), Security: remote.Security(security)}
	switch c.Security {
	case remote.TLS, remote.STARTTLS, remote.None:
	default:
		return c, usageError{fmt.Errorf("--security %q: use \"tls\", \"starttls\" or \"none\"", security)}
	}
	c.Master, _ = flags.GetString("master-user")
	c.TokenFile, _ = flags.GetString("token-file")
	ca, _ := flags.GetString("ca")
	if ca == "" {
		return c, nil
	}
	raw, err := os.ReadFile(ca)
	if err != nil {
		return c, fmt.Errorf("read --ca: %w", err)
	}
	pem, err := textfile.Decode(raw)
	if err != nil {
		return c, fmt.Errorf("--ca %s: %w", ca, err)
	}
	c.TLS = &tls.Config{RootCAs: x509.NewCertPool()}
	if !c.TLS.RootCAs.AppendCertsFromPEM(pem) {
		return c, fmt.Errorf("--ca %s: the file contains no PEM certificate (-----BEGIN CERTIFICATE-----)", ca)
	}
	return c, nil
}

// sourcePassword is that of the account at the other server.
func sourcePassword(cmd *cobra.Command) (string, error) {
	path, _ := cmd.Flags().GetString("password-file")
	if path == "" {
		return knownPassword(cmd)
	}
	f, err := os.Open(path)
	if err != nil {
		return "", fmt.Errorf("read --password-file: %w", err)
	}
	defer f.Close()
	line, err := readLine(f)
	if err == nil && line == "" {
		err = errors.New("the first line is empty")
	}
	if err != nil {
		return "", fmt.Errorf("--password-file %s: %w", path, err)
	}
	return line, nil
}

// runImports brings in one account after the other, and tells what became of each.
func runImports(cmd *cobra.Command, all []mover) error {
	running, err := client(cmd)
	if err != nil {
		return err
	}
	defer running.Close()
	if dry, _ := cmd.Flags().GetBool("dry-run"); dry {
		return planImports(cmd, all)
	}
	return moveAll(cmd, len(all), "imported", func(i int, p *moving.Progress) (moving.Report, error) {
		return importOne(cmd, running, all[i], p)
	})
}

func importOptions(cmd *cobra.Command, p *moving.Progress) (o moving.Options) {
	f := cmd.Flags()
	o.Into, _ = f.GetString("into")
	o.Seen, _ = f.GetBool("seen")
	o.OverQuota, _ = f.GetBool("ignore-quota")
	o.Again, _ = f.GetBool("reimport")
	o.Parallel, _ = f.GetInt("parallel")
	o.Progress = p
	return o
}

func importOne(cmd *cobra.Command, running *admin.Client, m mover, p *moving.Progress) (moving.Report, error) {
	src, err := m.open(cmd.Context())
	if err != nil {
		return moving.Report{Address: m.Address}, err
	}
	r, err := moving.Import(cmd.Context(), src, running, m.Address, importOptions(cmd, p))
	return r, errors.Join(err, src.Close())
}

func planImports(cmd *cobra.Command, all []mover) error {
	type plan struct {
		Address string           `json:"address"`
		Folders []moving.Planned `json:"folders"`
		Left    []moving.Problem `json:"problems"`
	}
	var plans []plan
	var rows [][]string
	for _, m := range all {
		src, err := m.open(cmd.Context())
		if err != nil {
			return fmt.Errorf("%s: %w", m.Address, err)
		}
		folders, problems, err := moving.Plan(cmd.Context(), src, importOptions(cmd, nil))
		if err = errors.Join(err, src.Close()); err != nil {
			return fmt.Errorf("%s: %w", m.Address, err)
		}
		for _, f := range folders {
			size := decimal(f.Work) + " messages"
			if src.Unit() == moving.Bytes {
				size = humanSize(f.Work)
			}
			rows = append(rows, []string{m.Address, f.Into, size, f.Folder})
		}
		for _, p := range problems {
			rows = append(rows, []string{m.Address, "(skipped)", "", p.Where + ": " + p.Reason})
		}
		plans = append(plans, plan{m.Address, folders, problems})
	}
	return show(cmd, plans, "ADDRESS DESTINATION SIZE SOURCE", rows)
}
