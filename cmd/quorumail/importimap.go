package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/quorumail/quorumail/ops/moving"
	"github.com/quorumail/quorumail/ops/moving/remote"
)

func importIMAPCommand() *cobra.Command {
	c := withImportFlags(&cobra.Command{Use: "imap HOST[:PORT] ADDRESS", Short: "Import mail from another IMAP server", Args: cobra.RangeArgs(1, 2),
		Long: `Import an account's mail from another IMAP server. Connections use TLS by
default. If the server throttles the account, the import waits and continues.

The password for the source server is prompted for, or read from --password-file
or standard input. With --list, either add a "password" column or use
--master-user, whose password opens all accounts. For Microsoft 365, log in as
an application with --tenant and --client-id.`,
		Example: `  quorumail import imap mail.old.example an@example.org
  quorumail import imap mail.old.example an@example.org --user an.nguyen --password-file password.txt
  quorumail import imap mail.old.example --list accounts.csv   # columns: address, user, password
  quorumail import imap mail.old.example --list accounts.csv --master-user admin --password-file password.txt
  quorumail import imap imap.gmail.com an@example.org --user an@gmail.com   # needs a Google app password
  quorumail import imap outlook.office365.com --list accounts.csv --tenant example.onmicrosoft.com --client-id ID --client-secret-file secret.txt`,
		RunE: importIMAP})
	f := c.Flags()
	f.String("user", "", "login name on the source server (default: ADDRESS)")
	f.String("master-user", "", "log in as this master user on behalf of the account (SASL PLAIN authorization identity, as in Dovecot and Cyrus)")
	f.String("password-file", "", "read the password from the first line of this file")
	f.String("token-file", "", "log in with the OAuth 2.0 access token (XOAUTH2) in this file, which is read at each login")
	f.String("security", "", "\"tls\" (default, port 993), \"starttls\" (default for port 143) or \"none\", which sends the password unencrypted")
	f.String("ca", "", "trust the CA certificates in this PEM file instead of the system's")
	f.String("fingerprint", "", "trust only the certificate with this SHA-256 fingerprint; separate several with commas")
	f.String("tenant", "", "Microsoft 365 tenant (ID or domain) of the application")
	f.String("client-id", "", "log in as the OAuth 2.0 application with this client ID; tokens are renewed automatically")
	f.String("client-secret-file", "", "read the application's client secret from the first line of this file (default: prompt, or standard input)")
	f.String("token-url", "", "OAuth 2.0 token endpoint, for national clouds (default: that of --tenant in Microsoft's global cloud)")
	f.String("scope", remote.MicrosoftScope, "OAuth 2.0 scope of the application's tokens")
	f.String("pop3", "auto", "where to read the POP3 UIDLs of INBOX: HOST[:PORT], \"off\", or \"auto\" to try the standard POP3 port if IMAP uses its standard port")
	f.Duration("max-wait", remote.DefaultMaxWait, "give up on an account that the server throttles for this long without progress")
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
	tokens := base.TokenFile != "" || base.Application != nil
	asks := !tokens && (base.Master != "" || list[0].Line == 0 || file != "" || stdin)
	if asks {
		base.Password, err = sourceSecret(cmd, "password-file", "Password: ")
	} else if base.Application != nil {
		base.Application.Secret, err = clientSecret(cmd)
	}
	if err != nil {
		return err
	}
	user, _ := cmd.Flags().GetString("user")
	var all []mover
	for _, m := range list {
		c := base
		c.User, c.Log = cmp.Or(m.User, user, m.Address), waitLog{cmd.ErrOrStderr(), m.Address}
		if !asks {
			c.Password = m.Password
		}
		if c.Password == "" && !tokens {
			return fmt.Errorf("line %d of --list: %s has no password; add a \"password\" column or use --master-user", m.Line, m.Address)
		}
		all = append(all, mover{m, func(ctx context.Context) (moving.Source, error) { return remote.Open(ctx, c) }})
	}
	return runImports(cmd, all)
}

// waitLog prints the reasons for which an account's import waits.
type waitLog struct {
	out     io.Writer
	address string
}

// Write implements io.Writer for one line.
func (w waitLog) Write(line []byte) (int, error) {
	if f, ok := unescaped(w.out).(*os.File); ok && term.IsTerminal(int(f.Fd())) {
		fmt.Fprint(f, "\r\x1b[K") // erase the progress bar
	}
	_, err := fmt.Fprintf(w.out, "%s: %s", w.address, line)
	return len(line), err
}

// clientSecret reads the application's secret, which --password-file may also provide.
func clientSecret(cmd *cobra.Command) (string, error) {
	flag := "client-secret-file"
	if !cmd.Flags().Changed(flag) {
		flag = "password-file"
	}
	secret, err := sourceSecret(cmd, flag, "Client secret: ")
	if err != nil {
		return "", fmt.Errorf("read the client secret: %w", err)
	}
	return strings.TrimSpace(secret), nil
}

// sourceSecret reads a secret from the file that flag names, the terminal, or standard input.
func sourceSecret(cmd *cobra.Command, flag, label string) (string, error) {
	path, _ := cmd.Flags().GetString(flag)
	if path == "" {
		if fd, ok := promptFor(cmd); ok {
			return prompt(cmd, fd, label)
		}
		return readPassword(cmd)
	}
	f, err := os.Open(path)
	if err != nil {
		return "", fmt.Errorf("read --%s: %w", flag, err)
	}
	defer f.Close()
	line, err := readLine(f)
	if err == nil && line == "" {
		err = errors.New("the first line is empty")
	}
	if err != nil {
		return "", fmt.Errorf("--%s %s: %w", flag, path, err)
	}
	return line, nil
}
