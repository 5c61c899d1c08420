package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/moving"
	"github.com/quorumail/quorumail/ops/moving/remote"
	"github.com/quorumail/quorumail/protocol/textfile"
)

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
