package main

import (
	"fmt"
	"net"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
)

func fetchCommand() *cobra.Command {
	c := &cobra.Command{Use: "fetch", Short: "Fetch mail from users' accounts on other servers",
		Long: `Fetch mail from users' accounts on other servers, by IMAP or POP3, on a
schedule. Each message in the external inbox arrives once, and passes
filtering and the user's own filters.

Fetching is off until the setting fetch.enabled is on.`,
		Example: `  quorumail set fetch.enabled true
  quorumail fetch add an@example.org --host imap.example.com --user an@example.com
  quorumail fetch list
  quorumail fetch set an@example.org 1 --delete-after
  quorumail fetch run an@example.org 1`}
	set := fetchFlags(&cobra.Command{Use: "set ADDRESS ID", Short: "Change, pause or resume an external account", Args: cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			return saveFetchSource(cmd, "fetch.set", admin.FetchRequest{Address: args[0], ID: args[1]})
		}})
	set.Flags().Bool("new-password", false, "ask for the password of the external account")
	simple := func(use, short, method, done string) *cobra.Command {
		return &cobra.Command{Use: use, Short: short, Args: cobra.ExactArgs(2), RunE: func(cmd *cobra.Command, args []string) error {
			return change(cmd, method, admin.FetchRequest{Address: args[0], ID: args[1]}, "%s: %s", args[0], done)
		}}
	}
	c.AddCommand(set,
		fetchFlags(&cobra.Command{Use: "add ADDRESS", Short: "Fetch mail from an external account into ADDRESS", Args: cobra.ExactArgs(1),
			RunE: func(cmd *cobra.Command, args []string) error {
				if !cmd.Flags().Changed("host") || !cmd.Flags().Changed("user") {
					return usageError{fmt.Errorf("--host and --user are required: see %s --help", cmd.CommandPath())}
				}
				return saveFetchSource(cmd, "fetch.add", admin.FetchRequest{Address: args[0]})
			}}),
		withJSON(&cobra.Command{Use: "list [ADDRESS]", Short: "List the external accounts, with their last errors", Args: cobra.MaximumNArgs(1), RunE: listFetchSources}),
		simple("run ADDRESS ID", "Fetch from an external account now", "fetch.run", "fetching starts within a few seconds"),
		simple("remove ADDRESS ID", "Remove an external account; fetched mail stays", "fetch.remove", "removed the external account"))
	return c
}

func fetchFlags(c *cobra.Command) *cobra.Command {
	f := c.Flags()
	f.String("protocol", "", "imap (the default) or pop3")
	f.String("host", "", "name of the server")
	f.Uint16("port", 0, "port, if it is not the standard one")
	f.Bool("starttls", false, "use STARTTLS (port 143 or 110) instead of implicit TLS")
	f.String("user", "", "user name on the server")
	f.Bool("password-stdin", false, "read the password from the first line of standard input, without a prompt")
	f.Bool("delete-after", false, "delete each message from the server once it is stored here")
	f.Bool("paused", false, "do not fetch; --paused=false resumes")
	return withJSON(c)
}

func saveFetchSource(cmd *cobra.Command, method string, r admin.FetchRequest) (err error) {
	f := cmd.Flags()
	r.Protocol, r.Host, r.User = f.Lookup("protocol").Value.String(), f.Lookup("host").Value.String(), f.Lookup("user").Value.String()
	r.StartTLS, r.DeleteAfter, r.Paused = ifChanged(cmd, "starttls", f.GetBool), ifChanged(cmd, "delete-after", f.GetBool), ifChanged(cmd, "paused", f.GetBool)
	if r.Port, err = f.GetUint16("port"); err != nil {
		return err
	}
	switch {
	case f.Changed("password-stdin"):
		r.Password, err = readPassword(cmd)
	case f.Changed("new-password") || r.Protocol+r.Host+r.User != "" || r.Port != 0 || r.StartTLS != nil:
		r.Password, err = readSecret(cmd, "password of the external account")
	}
	if err != nil {
		return err
	}
	return queryFields(cmd, method, r, func(s admin.FetchSource) [][]string {
		return [][]string{{"account", s.Address}, {"id", s.ID}, {"server", fetchServer(s)}, {"user", s.User}, {"state", fetchState(s)}}
	})
}

func listFetchSources(cmd *cobra.Command, args []string) error {
	var r admin.FetchRequest
	if len(args) > 0 {
		r.Address = args[0]
	}
	return queryList(cmd, "fetch.list", r, "ACCOUNT ID SERVER USER STATE FETCHED LAST-RUN LAST-ERROR", func(s admin.FetchSource) []string {
		last := "never"
		if !s.LastRun.IsZero() {
			last = s.LastRun.Local().Format(time.DateTime)
		}
		return []string{s.Address, s.ID, fetchServer(s), s.User, fetchState(s), strconv.FormatInt(s.Fetched, 10), last, s.LastError}
	})
}

func fetchServer(s admin.FetchSource) string {
	return s.Protocol + " " + net.JoinHostPort(s.Host, strconv.Itoa(int(s.Port)))
}

func fetchState(s admin.FetchSource) string {
	switch {
	case s.NeedsPassword:
		return "needs the password"
	case s.Paused:
		return "paused"
	case s.DeleteAfter:
		return "active, deletes"
	}
	return "active"
}
