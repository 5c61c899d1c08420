package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/queue/route"
)

func routeCommand() *cobra.Command {
	c := &cobra.Command{Use: "route", Short: "Manage outbound routes, relay hosts (smarthosts) and split delivery"}
	c.AddCommand(routeListCommand(), routeSetCommand(), routeRemoveCommand(), routePendingCommand(), routeMovedCommand())
	return c
}

func routeSetCommand() *cobra.Command {
	c := withPassword(&cobra.Command{Use: "set DOMAIN", Short: "Create or replace the route for a domain", Args: cobra.ExactArgs(1),
		Long: `Create or replace the route for mail to a remote domain.

DOMAIN is a name such as example.org, *.example.org for all of its subdomains,
or "*" for the default route. The most specific route applies.

During a migration, --split-delivery gives a local domain a route to the old
server. It takes the mail for addresses that do not exist here, and for the
accounts named with "quorumail route pending".

The relay host's password is prompted for, or read from the first line of
standard input. It is stored encrypted and never shown.

Queued mail uses the new route at its next attempt. To retry it now, run
"quorumail queue flush".`,
		Example: `  quorumail route set '*' --smarthost mail.isp.test:587 --tls verify --user example --password-stdin < password-file
  quorumail route set partner.example --mx --tls verify
  quorumail route set '*.invalid' --reject "There is no such domain"
  quorumail route set example.org --smarthost old.example.org --split-delivery
  quorumail route set test.example --discard`,
		RunE: runRouteSet})
	f := c.Flags()
	f.String("smarthost", "", "send through this relay host: HOST[:PORT], or several separated by commas")
	f.Bool("mx", false, "deliver to the domain's MX hosts; use it with --tls, or as an exception to a broader route")
	f.Bool("discard", false, "accept the mail and discard it")
	f.String("reject", "", "reject the mail with this text")
	f.String("tls", "", "TLS policy: none, may (opportunistic), encrypt, verify (also check the certificate) or implicit (as on port 465)")
	f.Bool("split-delivery", false, "for a local domain: relay only the mail for addresses that have not moved here yet")
	f.String("user", "", "user name for authenticating to the relay host")
	return c
}

func runRouteSet(cmd *cobra.Command, args []string) error {
	r := admin.RouteRequest{Domain: args[0], Who: who()}
	if err := routeKind(cmd, &r); err != nil {
		return err
	}
	f := cmd.Flags()
	r.TLS, _ = f.GetString("tls")
	r.SplitDelivery, _ = f.GetBool("split-delivery")
	r.User, _ = f.GetString("user")
	if stdin, _ := f.GetBool("password-stdin"); stdin && r.User == "" {
		return usageError{fmt.Errorf("--password-stdin requires --user")}
	}
	if r.User != "" {
		var err error
		if r.Password, err = knownPassword(cmd); err != nil {
			return err
		}
	}
	return change(cmd, "route.set", r, "%s: route saved", args[0])
}

// routeKind is the one of the flags that says where the mail goes.
func routeKind(cmd *cobra.Command, r *admin.RouteRequest) error {
	f := cmd.Flags()
	n := 0
	for name, kind := range map[string]route.Kind{"smarthost": route.Smarthost, "mx": route.ByMX, "discard": route.Discard, "reject": route.Reject} {
		if f.Changed(name) {
			n++
			r.Kind = string(kind)
		}
	}
	if n != 1 {
		return usageError{fmt.Errorf("give exactly one of --smarthost, --mx, --discard and --reject")}
	}
	r.Hosts, _ = f.GetString("smarthost")
	r.Text, _ = f.GetString("reject")
	return nil
}

func routeRemoveCommand() *cobra.Command {
	return withYes(&cobra.Command{Use: "remove DOMAIN", Short: "Remove a route; mail then follows a broader route or the MX records", Args: cobra.ExactArgs(1), RunE: func(cmd *cobra.Command, args []string) error {
		warnOfPending(cmd, args[0])
		if err := confirm(cmd, fmt.Sprintf("Mail for %s will no longer use this route", args[0])); err != nil {
			return err
		}
		return change(cmd, "route.remove", admin.RouteRequest{Domain: args[0], Who: who()}, "%s: removed", args[0])
	}})
}

func routeListCommand() *cobra.Command {
	return withJSON(&cobra.Command{Use: "list", Short: "List routes", Args: cobra.NoArgs, RunE: func(cmd *cobra.Command, _ []string) error {
		return queryList(cmd, "route.list", admin.Empty{}, "DOMAIN KIND TLS HOSTS LOGIN CHANGED TEXT", func(r admin.Route) []string {
			login := r.User
			if r.Password {
				login += " (with a password)"
			}
			if r.SplitDelivery {
				r.Kind = "split-delivery"
			}
			return []string{r.Domain, r.Kind, r.TLS, r.Hosts, login, day(r.Changed), r.Text}
		})
	}})
}
