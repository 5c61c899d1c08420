package main

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/internal/tlspin"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/moving"
	"github.com/quorumail/quorumail/ops/moving/collections"
	"github.com/quorumail/quorumail/ops/moving/remote"
)

func importDAVCommand() *cobra.Command {
	c := withJSON(&cobra.Command{Use: "dav URL ADDRESS", Short: "Import calendars and contacts from a CalDAV and CardDAV server", Args: cobra.RangeArgs(1, 2), RunE: importDAV,
		Long: `Import an account's calendars, tasks and address books from another CalDAV and
CardDAV server, such as Nextcloud, SOGo, Zimbra or Radicale. The source is not
modified, and no invitations are sent.

URL is the server's host name or DAV address, or the address of one calendar or
address book. A URL that begins with http:// sends the password unencrypted. The
password is sent only to that host, and to those given with --allow-host.

The password is prompted for, or read from --password-file or standard input.
With --list, add a "password" column.

You can run the command again. It creates no duplicates, and keeps the newer
version of each event and contact.`,
		Example: `  quorumail import dav cloud.old.example an@example.org --user an
  quorumail import dav https://mail.old.example/SOGo/dav/ --list accounts.csv   # columns: address, user, password
  quorumail import dav caldav.icloud.com an@example.org --user an@icloud.com --allow-host '*.icloud.com'`})
	f := c.Flags()
	f.String("list", "", "import the accounts listed in this CSV file, which has a header row")
	f.String("user", "", "login name on the source server (default: ADDRESS)")
	f.String("password-file", "", "read the password from the first line of this file")
	f.String("ca", "", "trust the CA certificates in this PEM file instead of the system's")
	f.String("fingerprint", "", "trust only the certificate with this SHA-256 fingerprint; separate several with commas")
	f.StringArray("allow-host", nil, "also send the password to this host if the server refers to it; *.DOMAIN matches subdomains (can be repeated)")
	f.StringArray("exclude", nil, "leave out the calendar or address book with this name (can be repeated)")
	f.Bool("dry-run", false, "list the calendars and address books without storing anything")
	return withPassword(c)
}

// davReport is the result of "import dav" for one account.
type davReport struct {
	Address     string               `json:"address"`
	Collections []collections.Result `json:"collections"`
	Error       string               `json:"error,omitempty"`
}

func importDAV(cmd *cobra.Command, args []string) error {
	list, err := movers(cmd, args, "URL ADDRESS", 1)
	if err != nil {
		return err
	}
	node, err := client(cmd)
	if err != nil {
		return err
	}
	defer node.Close()
	source, err := davSource(cmd, args[0])
	if err != nil {
		return err
	}
	if err := completeLogins(cmd, list); err != nil {
		return err
	}
	var reports []davReport
	var failures []error
	for _, m := range list {
		source.User, source.Password = m.User, m.Password
		report, err := importDAVAccount(cmd, node, source, m.Address)
		if err != nil {
			report.Error, failures = err.Error(), append(failures, fmt.Errorf("%s: %w", m.Address, err))
		}
		if reports = append(reports, report); cmd.Context().Err() != nil {
			break
		}
	}
	return errors.Join(append(failures, showFields(cmd, reports, nil))...)
}

// completeLogins gives each account its user name and password on the source server.
func completeLogins(cmd *cobra.Command, list []moving.Mover) (err error) {
	var common string
	if list[0].Line == 0 || cmd.Flags().Changed("password-file") || cmd.Flags().Changed("password-stdin") {
		if common, err = sourceSecret(cmd, "password-file", "Password: "); err != nil {
			return err
		}
	}
	for i, m := range list {
		list[i].User, list[i].Password = cmp.Or(m.User, cmd.Flag("user").Value.String(), m.Address), cmp.Or(common, m.Password)
		if list[i].Password == "" && m.Line == 0 {
			return errors.New("the password is empty")
		} else if list[i].Password == "" {
			return fmt.Errorf("line %d of --list: %s has no password; add a \"password\" column", m.Line, m.Address)
		}
	}
	return nil
}

// davSource reads the flags that describe the source server, and settles whether its certificate is
// trusted. It reads no secrets.
func davSource(cmd *cobra.Command, where string) (s collections.Source, err error) {
	if !strings.Contains(where, "://") {
		where = "https://" + where
	}
	if s.URL, err = url.Parse(where); err != nil || s.URL.Hostname() == "" || s.URL.Scheme != "https" && s.URL.Scheme != "http" || s.URL.User != nil {
		return s, usageError{errors.New("invalid URL: use a host name or an address such as https://cloud.example.org/remote.php/dav/, without a user name or password")}
	}
	if s.URL.Scheme == "http" && cmd.Flags().Changed("fingerprint") {
		return s, usageError{errors.New("--fingerprint needs a URL that begins with https://")}
	}
	s.OtherHosts, _ = cmd.Flags().GetStringArray("allow-host")
	if s.Trust, _, err = sourceTrust(cmd, remote.TLS); err != nil || s.URL.Scheme == "http" {
		return s, err
	}
	if rejected, ok := errors.AsType[*tlspin.RejectedError](collections.CheckCertificate(cmd.Context(), s)); ok {
		s.Trust, err = offerPin(cmd, s.URL.Host, s.Trust, rejected)
	}
	return s, err
}

func importDAVAccount(cmd *cobra.Command, node *admin.Client, source collections.Source, address string) (report davReport, err error) {
	report = davReport{Address: address, Collections: []collections.Result{}}
	if _, err := call[[]admin.AddressBook](cmd, "contact.books", admin.AddressBookRequest{Address: address}); err != nil {
		return report, err // the account is missing, or the caller may not import
	}
	var o collections.Options
	o.DryRun, _ = cmd.Flags().GetBool("dry-run")
	o.Exclude, _ = cmd.Flags().GetStringArray("exclude")
	results, err := collections.Migrate(cmd.Context(), source, node, address, o)
	if report.Collections = append(report.Collections, results...); err == nil && len(results) == 0 {
		say(cmd, "%s: the source server has no calendars or address books for %s", address, source.User)
	}
	for _, r := range results {
		err = errors.Join(err, sayMigrated(cmd, address, r, o.DryRun))
	}
	return report, err
}

func sayMigrated(cmd *cobra.Command, address string, r collections.Result, dryRun bool) error {
	outcome := importedSum(r.ImportedItems)
	if r.Skipped != "" {
		outcome = "skipped, because " + r.Skipped
	} else if dryRun {
		outcome = plural(r.Objects, "item", "items") + " would be imported"
	}
	say(cmd, "%s: %s %q: %s", address, r.Kind, r.Name, outcome)
	if err := sayRefused(cmd, r.Refused); r.Error == "" {
		return err
	}
	return fmt.Errorf("%s %q: %s", r.Kind, r.Name, r.Error)
}
