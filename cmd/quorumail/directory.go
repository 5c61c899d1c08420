package main

import (
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/directory/ldapsource"
	"github.com/quorumail/quorumail/protocol/textfile"
)

func directoryCommand() *cobra.Command {
	c := &cobra.Command{Use: "directory", Short: "Sync accounts from LDAP or Active Directory",
		Long: `Sync accounts, aliases and groups from an LDAP directory, and authenticate users
against it. NAME is optional if only one directory is configured.`}
	c.AddCommand(addDirectoryCommand(), setDirectoryCommand(), testDirectoryCommand(), syncDirectoryCommand(), showDirectoryCommand(), listDirectoriesCommand(), removeDirectoryCommand())
	return c
}

func addDirectoryCommand() *cobra.Command {
	return withDirectorySettings("directory.add", &cobra.Command{Use: "add NAME", Short: "Add an LDAP directory and sync its accounts", Args: cobra.ExactArgs(1),
		Long: `Test the connection to an LDAP directory, save its settings and sync its
accounts.

--url and --base-dn are required, and so is --domain unless NAME is the domain.
--preset supplies the default filters and attributes.

If a server's certificate is not trusted, the command shows it and offers to pin
it. Without a terminal, give the certificate's fingerprint with --fingerprint.

The service account's password is prompted for, or read from the first line of
standard input. It is stored encrypted and never shown.`,
		Example: `  quorumail directory add example.org --preset ad --url ldaps://dc1.example.org,ldaps://dc2.example.org --ca ca.cer --base-dn dc=example,dc=org --bind-dn mail@example.org
  quorumail directory add example.org --preset samba --url ldaps://dc1.example.org --base-dn dc=example,dc=org --bind-dn mail@example.org
  quorumail directory add office --domain example.org --url ldap://ldap.example.org --base-dn dc=example,dc=org --dry-run`})
}

func setDirectoryCommand() *cobra.Command {
	return withDirectorySettings("directory.set", &cobra.Command{Use: "set [NAME]", Short: "Test and save new settings for a directory", Args: cobra.MaximumNArgs(1),
		Long: `Test and save new settings for a directory. Only the options that you give are
changed. An empty value restores the preset's default.

If you add a server or pin a new certificate, you must give the service
account's password again.`,
		Example: `  quorumail directory set office --password-cache-ttl 3d
  quorumail directory set office --password-stdin < password-file`})
}

const adoptHelp = "link these existing accounts, aliases and groups (or \"all\") to the LDAP entries with the same addresses"

func withDirectorySettings(method string, c *cobra.Command) *cobra.Command {
	var r admin.DirectoryRequest
	f := c.Flags()
	f.SortFlags = false
	for _, s := range ldapsource.Settings() {
		switch {
		case s.Name == "url" || s.Name == "domain" || s.Name == "fingerprint":
			f.StringSlice(s.Name, nil, s.Doc)
		case s.Name == "ca":
			f.String(s.Name, "", "a `FILE` with "+s.Doc)
		case s.Presets != nil:
			f.String(s.Name, "", s.Doc+" (default: from the preset)")
		default:
			f.String(s.Name, s.Default, s.Doc)
		}
	}
	f.StringSliceVar(&r.Adopt, "adopt", nil, adoptHelp)
	f.BoolVar(&r.DryRun, "dry-run", false, "show what would change without saving anything")
	f.BoolVar(&r.Force, "force", false, "save the settings even if no server answers or many existing accounts would be dropped")
	c.RunE = func(cmd *cobra.Command, args []string) (err error) {
		r.Name = strings.Join(args, "")
		if r.Settings, err = directorySettings(cmd); err != nil {
			return err
		}
		repinned, err := pinDirectory(cmd, r, method == "directory.add")
		if err != nil {
			return err
		}
		if stdin, _ := f.GetBool("password-stdin"); stdin || r.Settings["bind-dn"] != "" || repinned {
			if r.Password, err = knownPassword(cmd); err != nil {
				return err
			}
		}
		report, err := call[admin.SyncReport](cmd, method, r)
		if err != nil {
			return err
		}
		return printSync(cmd, report, r.DryRun)
	}
	return withJSON(withPassword(c))
}

func directorySettings(cmd *cobra.Command) (settings map[string]string, err error) {
	settings = map[string]string{}
	for _, s := range ldapsource.Settings() {
		if !cmd.Flags().Changed(s.Name) {
			continue
		}
		settings[s.Name] = cmd.Flag(s.Name).Value.String()
		if list, err := cmd.Flags().GetStringSlice(s.Name); err == nil {
			settings[s.Name] = strings.Join(list, ",")
		}
	}
	if path := settings["ca"]; path != "" {
		if settings["ca"], err = readAuthority(path); err != nil {
			return nil, fmt.Errorf("--ca requires a certificate file in PEM or DER format: %w", err)
		}
	}
	return settings, nil
}

// readAuthority gives a certificate as PEM. Windows exports them as DER.
func readAuthority(path string) (string, error) {
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close()
	raw, err := io.ReadAll(io.LimitReader(file, 256<<10))
	if err != nil || len(raw) == 0 {
		return "", errors.Join(err, fmt.Errorf("%s is empty", path))
	}
	if _, err := x509.ParseCertificate(raw); err == nil {
		return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: raw})), nil
	}
	text, err := textfile.Decode(raw)
	return string(text), err
}

func testDirectoryCommand() *cobra.Command {
	c := withJSON(withPassword(&cobra.Command{Use: "test [NAME] USER", Short: "Look up a user in the directory and check whether they can log in", Args: cobra.RangeArgs(1, 2),
		Long: `Look up a user in the directory and check whether they can log in. USER is an
address, a login name or a full name.

The command changes nothing. It exits with status 1 if the user cannot log in.`,
		Example: `  quorumail directory test an@example.org
  quorumail directory test office "Nguyễn Văn An" --ask-password`}))
	ask := c.Flags().Bool("ask-password", false, "prompt for the user's password and test it")
	c.RunE = func(cmd *cobra.Command, args []string) error {
		r := admin.DirectoryTestRequest{Name: strings.Join(args[:len(args)-1], ""), User: args[len(args)-1]}
		if stdin, _ := cmd.Flags().GetBool("password-stdin"); stdin || *ask {
			password, err := knownPassword(cmd)
			if err != nil {
				return err
			}
			r.Password = &password
		}
		t, err := call[admin.DirectoryTest](cmd, "directory.test", r)
		if err != nil {
			return err
		}
		if err := showFields(cmd, t, directoryTestFacts(t)); err != nil || t.OK {
			return err
		}
		return errors.New(t.Text)
	}
	return c
}

func syncDirectoryCommand() *cobra.Command {
	var r admin.SyncRequest
	c := withJSON(&cobra.Command{Use: "sync [NAME]", Short: "Sync with the directory now", Args: cobra.MaximumNArgs(1),
		Long: `Sync with the directory now. By default, the cluster also syncs automatically
every 30 seconds. A sync never deletes a mailbox.

The command exits with status 1 if the sync is blocked because it would drop too
many entries, and with 75 if the directory cannot be read.`,
		Example: `  quorumail directory sync --force --dry-run
  quorumail directory sync office --adopt an@example.org`,
		RunE: func(cmd *cobra.Command, args []string) error {
			r.Name = strings.Join(args, "")
			report, err := call[admin.SyncReport](cmd, "directory.sync", r)
			if err != nil {
				return err
			}
			if err := printSync(cmd, report, r.DryRun); err != nil || report.Held == "" {
				return err
			}
			return errors.New("the sync is blocked and nothing was dropped; review the changes with --force --dry-run")
		}})
	c.Flags().StringSliceVar(&r.Adopt, "adopt", nil, adoptHelp)
	c.Flags().StringSliceVar(&r.SetAside, "release-address", nil, "rename these accounts of former or forwarded users so that their addresses can be reused")
	c.Flags().BoolVar(&r.DryRun, "dry-run", false, "show what would change without changing anything")
	c.Flags().BoolVar(&r.Force, "force", false, "drop entries that the directory no longer lists, even beyond the max-drop limit")
	return c
}

func showDirectoryCommand() *cobra.Command {
	return withJSON(&cobra.Command{Use: "show [NAME]", Short: "Show a directory's servers, last sync and settings", Args: cobra.MaximumNArgs(1), RunE: func(cmd *cobra.Command, args []string) error {
		return queryFields(cmd, "directory.show", admin.DirectoryName{Name: strings.Join(args, "")}, directoryFacts)
	}})
}

func listDirectoriesCommand() *cobra.Command {
	return withJSON(&cobra.Command{Use: "list", Short: "List directories", Args: cobra.NoArgs, RunE: func(cmd *cobra.Command, _ []string) error {
		return queryList(cmd, "directory.list", admin.Empty{}, "NAME PRESET DOMAINS ACCOUNTS GROUPS STATE", func(d admin.Directory) []string {
			return []string{d.Name, d.Settings["preset"], d.Settings["domain"], fmt.Sprint(d.Accounts), fmt.Sprint(d.Groups), syncState(d.SyncOutcome)}
		})
	}})
}

func removeDirectoryCommand() *cobra.Command {
	return withJSON(withYes(&cobra.Command{Use: "remove NAME", Short: "Remove a directory; its accounts become local accounts", Args: cobra.ExactArgs(1), RunE: func(cmd *cobra.Command, args []string) error {
		if err := confirm(cmd, "The accounts of "+args[0]+" will become local accounts. Cached passwords remain valid; all other users need a new password"); err != nil {
			return err
		}
		return queryFields(cmd, "directory.remove", admin.DirectoryName{Name: args[0]}, func(done admin.Empty) [][]string {
			return [][]string{{"removed", args[0]}}
		})
	}}))
}
