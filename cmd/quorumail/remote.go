package main

import (
	"cmp"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/textfile"
)

// remoteFlags have none for the token itself, which other users of the machine could read there.
func remoteFlags(root *cobra.Command) {
	flags := root.PersistentFlags()
	flags.String("admin-url", "", "manage the node at this https://host or unix:/path (or set $QUORUMAIL_ADMIN_URL)")
	flags.String("admin-token-file", "", "file with the API token for --admin-url (or set $QUORUMAIL_ADMIN_TOKEN to the token)")
	flags.String("admin-ca", "", "file with the CA certificate for --admin-url (or set $QUORUMAIL_ADMIN_CA)")
}

// remoteURL is "" for the node of --config. What is typed counts for more than the environment.
func remoteURL(cmd *cobra.Command) string {
	if url, _ := cmd.Flags().GetString("admin-url"); url != "" || cmd.Flags().Changed("config") {
		return url
	}
	return os.Getenv("QUORUMAIL_ADMIN_URL")
}

func remoteClient(cmd *cobra.Command, url string) (_ *admin.Client, err error) {
	if strings.HasPrefix(url, "unix:") {
		return admin.NewClient(url, ""), nil
	}
	token := os.Getenv("QUORUMAIL_ADMIN_TOKEN")
	if path, _ := cmd.Flags().GetString("admin-token-file"); path != "" {
		if token, err = fileText(path); err != nil {
			return nil, fmt.Errorf("read the API token: %w", err)
		}
	}
	if token = strings.TrimSpace(token); token == "" {
		return nil, usageError{errors.New("--admin-url needs an API token in --admin-token-file or $QUORUMAIL_ADMIN_TOKEN; create one with \"quorumail token add\"")}
	}
	roots, err := remoteRoots(cmd)
	if err != nil {
		return nil, err
	}
	c, err := admin.NewRemoteClient(url, token, roots)
	if err != nil {
		return nil, usageError{err}
	}
	return c, nil
}

// remoteRoots is nil for the system's.
func remoteRoots(cmd *cobra.Command) (*x509.CertPool, error) {
	path, _ := cmd.Flags().GetString("admin-ca")
	if path = cmp.Or(path, os.Getenv("QUORUMAIL_ADMIN_CA")); path == "" {
		return nil, nil
	}
	text, err := fileText(path)
	if err != nil {
		return nil, fmt.Errorf("read the CA certificate: %w", err)
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM([]byte(text)) {
		return nil, fmt.Errorf("%s contains no PEM certificate", path)
	}
	return roots, nil
}

func fileText(path string) (string, error) {
	raw, err := os.ReadFile(path)
	if err == nil {
		raw, err = textfile.Decode(raw)
	}
	return string(raw), err
}
