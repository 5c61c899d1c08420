package main

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
)

func oidcCommand() *cobra.Command {
	c := &cobra.Command{Use: "oidc", Short: "Set up single sign-on with OpenID Connect providers",
		Long: `Set up single sign-on with an OpenID Connect provider, such as Keycloak,
Entra ID, Google or Authentik. Users log in to webmail and the admin UI through
the provider. With --audiences, mail clients can use its access tokens too.

The first login binds an account to the provider's user by its verified address.
The client secret is prompted for, or read from --client-secret-file or standard
input.`,
		Example: `  quorumail oidc add staff --issuer https://login.example.org/realms/staff --client-id mail --domains example.org
  quorumail oidc test staff
  quorumail oidc set staff --role mail-admins=admin --role support=helpdesk
  quorumail oidc set staff --required --emergency-accounts admin@example.org
  quorumail oidc unbind an@example.org`}
	add := oidcFlags(&cobra.Command{Use: "add NAME", Short: "Add a provider", Args: cobra.ExactArgs(1), RunE: addOIDCProvider})
	add.Flags().String("issuer", "", "issuer URL, exactly as the provider states it")
	c.AddCommand(add,
		oidcFlags(&cobra.Command{Use: "set NAME", Short: "Change a provider", Args: cobra.ExactArgs(1), RunE: setOIDCProvider}),
		withJSON(&cobra.Command{Use: "list", Short: "List the providers", Args: cobra.NoArgs,
			RunE: func(cmd *cobra.Command, _ []string) error {
				return queryList(cmd, "oidc.list", admin.Empty{}, "NAME ISSUER DOMAINS REQUIRED", func(p admin.OIDCProvider) []string {
					return []string{p.Name, p.Issuer, strings.Join(p.Domains, ", "), oidcYesNo(p.Required)}
				})
			}}),
		withJSON(&cobra.Command{Use: "show NAME", Short: "Show a provider's settings", Args: cobra.ExactArgs(1), RunE: showOIDCProvider}),
		withJSON(&cobra.Command{Use: "test NAME", Short: "Fetch a provider's configuration and signing keys", Args: cobra.ExactArgs(1),
			RunE: func(cmd *cobra.Command, args []string) error {
				return queryFields(cmd, "oidc.test", admin.OIDCRequest{Name: args[0]}, func(t admin.OIDCTest) [][]string {
					return [][]string{{"Signing keys", strconv.Itoa(t.SigningKeys)}, {"Opaque access tokens", oidcYesNo(t.OpaqueTokens)}}
				})
			}}),
		withYes(&cobra.Command{Use: "remove NAME", Short: "Remove a provider with its bindings and mapped roles", Args: cobra.ExactArgs(1),
			RunE: func(cmd *cobra.Command, args []string) error {
				if err := confirm(cmd, "This removes "+args[0]+", logs out its users and withdraws the roles from its groups"); err != nil {
					return err
				}
				return change(cmd, "oidc.remove", admin.OIDCRequest{Name: args[0]}, "%s: removed", args[0])
			}}),
		withJSON(&cobra.Command{Use: "accounts", Short: "List the accounts that are bound to a provider or blocked", Args: cobra.NoArgs,
			RunE: func(cmd *cobra.Command, _ []string) error {
				return queryList(cmd, "oidc.accounts", admin.Empty{}, "ADDRESS PROVIDER SUBJECT LAST-LOGIN MAPPED-ROLE BLOCKED", oidcAccountRow)
			}}),
		&cobra.Command{Use: "unbind ADDRESS", Short: "Remove an account's binding or block, so that the next login binds it again", Args: cobra.ExactArgs(1),
			RunE: func(cmd *cobra.Command, args []string) error {
				return change(cmd, "oidc.unbind", admin.OIDCAccountRequest{Address: args[0]}, "%s: unbound", args[0])
			}})
	return c
}

func oidcFlags(c *cobra.Command) *cobra.Command {
	f := c.Flags()
	f.String("label", "", "name on the login page (default: NAME)")
	f.String("client-id", "", "client ID at the provider")
	f.String("client-secret-file", "", "read the client secret from the first line of this file")
	f.String("ca-file", "", `PEM file with the CA of the provider's certificate; "" for the system's CAs`)
	f.StringSlice("domains", nil, "domains whose users log in through the provider")
	f.StringSlice("scopes", nil, "scopes to request (default: openid,email,profile)")
	f.String("address-claim", "", "claim with the user's address (default: email)")
	f.Bool("trust-addresses", false, "accept addresses that the provider does not mark as verified")
	f.Bool("create-accounts", false, "create an account at its first login")
	f.Int("session-hours", 0, "hours after which a browser must log in again (default: 24)")
	f.Bool("site-wide", false, "allow accounts and roles with rights outside the provider's domains")
	f.String("groups-claim", "", "claim with the user's groups (default: groups)")
	f.StringArray("role", nil, `GROUP=ROLE[:DOMAIN,...], where ROLE is admin, helpdesk, site-admin or site-helpdesk; repeatable; replaces all rules; "" for none`)
	f.Bool("required", false, "disable account passwords and passkeys in the provider's domains")
	f.StringSlice("emergency-accounts", nil, "accounts that keep their password login")
	takeAddresses(f, "emergency-accounts")
	f.StringSlice("audiences", nil, "audiences of the access tokens that mail clients may use")
	f.String("token-scope", "", "scope that those access tokens must have")
	return c
}

func oidcRequest(cmd *cobra.Command, name string, needsSecret bool) (r admin.OIDCRequest, err error) {
	f := cmd.Flags()
	list := func(flag string) *[]string { return ifChanged(cmd, flag, f.GetStringSlice) }
	option := func(flag string) *bool { return ifChanged(cmd, flag, f.GetBool) }
	r = admin.OIDCRequest{Name: name, Label: givenText(cmd, "label"), ClientID: givenText(cmd, "client-id"), Domains: list("domains"),
		Scopes: list("scopes"), AddressClaim: givenText(cmd, "address-claim"), TrustAddresses: option("trust-addresses"),
		CreateAccounts: option("create-accounts"), SessionHours: ifChanged(cmd, "session-hours", f.GetInt), SiteWide: option("site-wide"),
		GroupsClaim: givenText(cmd, "groups-claim"), Required: option("required"), EmergencyAccounts: list("emergency-accounts"),
		Audiences: list("audiences"), TokenScope: givenText(cmd, "token-scope"), CA: givenText(cmd, "ca-file")}
	if f.Changed("role") {
		texts, _ := f.GetStringArray("role")
		if r.Roles, err = parseRoleRules(texts); err != nil {
			return r, err
		}
	}
	if r.CA != nil && *r.CA != "" {
		pem, err := readInput(cmd, *r.CA, 1<<20)
		if err != nil {
			return r, err
		}
		r.CA = new(string(pem))
	}
	if needsSecret || f.Changed("client-secret-file") {
		secret, err := sourceSecret(cmd, "client-secret-file", "Client secret: ")
		if err != nil {
			return r, fmt.Errorf("read the client secret: %w", err)
		}
		r.ClientSecret = new(strings.TrimSpace(secret))
	}
	return r, nil
}

// parseRoleRules splits at the last "=", because a group can be an LDAP distinguished name.
func parseRoleRules(texts []string) (*[]admin.OIDCRoleRule, error) {
	rules := []admin.OIDCRoleRule{}
	for _, text := range texts {
		if text == "" {
			continue
		}
		at := strings.LastIndex(text, "=")
		if at < 1 {
			return nil, usageError{fmt.Errorf("--role %q: expected GROUP=ROLE, such as mail-admins=admin", text)}
		}
		role, domains, _ := strings.Cut(text[at+1:], ":")
		rules = append(rules, admin.OIDCRoleRule{Group: text[:at], Role: role, Domains: strings.Fields(strings.ReplaceAll(domains, ",", " "))})
	}
	return &rules, nil
}

func addOIDCProvider(cmd *cobra.Command, args []string) error {
	for _, flag := range []string{"issuer", "client-id", "domains"} {
		if !cmd.Flags().Changed(flag) {
			return usageError{fmt.Errorf("--%s is required", flag)}
		}
	}
	r, err := oidcRequest(cmd, args[0], true)
	if err != nil {
		return err
	}
	r.Issuer = givenText(cmd, "issuer")
	p, err := call[admin.OIDCProvider](cmd, "oidc.add", r)
	if err == nil {
		say(cmd, "%s: added. At the provider, register the redirect URI https://HOST%s for each host name of webmail.", p.Name, p.RedirectPath)
	}
	return err
}

func setOIDCProvider(cmd *cobra.Command, args []string) error {
	r, err := oidcRequest(cmd, args[0], false)
	if err != nil {
		return err
	}
	if r == (admin.OIDCRequest{Name: args[0]}) {
		return usageError{fmt.Errorf("nothing to change: see %s --help", cmd.CommandPath())}
	}
	return change(cmd, "oidc.set", r, "%s: changed", args[0])
}

func showOIDCProvider(cmd *cobra.Command, args []string) error {
	providers, err := call[[]admin.OIDCProvider](cmd, "oidc.list", admin.Empty{})
	if err != nil {
		return err
	}
	for _, p := range providers {
		if p.Name == args[0] {
			return showFields(cmd, p, oidcFacts(p))
		}
	}
	return fmt.Errorf("identity provider %q does not exist", args[0])
}

func oidcFacts(p admin.OIDCProvider) [][]string {
	join := func(list []string) string { return strings.Join(list, ", ") }
	facts := [][]string{{"Name", p.Name}, {"Label", p.Label}, {"Issuer", p.Issuer}, {"Client ID", p.ClientID},
		{"Redirect URI", "https://HOST" + p.RedirectPath}, {"Own CA", oidcYesNo(p.CA != "")}, {"Domains", join(p.Domains)}, {"Scopes", join(p.Scopes)},
		{"Address claim", p.AddressClaim}, {"Trust addresses", oidcYesNo(p.TrustAddresses)}, {"Create accounts", oidcYesNo(p.CreateAccounts)},
		{"Session hours", strconv.Itoa(p.SessionHours)}, {"Required", oidcYesNo(p.Required)}, {"Emergency accounts", join(p.EmergencyAccounts)},
		{"Audiences", join(p.Audiences)}, {"Token scope", p.TokenScope}, {"Site-wide", oidcYesNo(p.SiteWide)}, {"Groups claim", p.GroupsClaim}}
	for _, rule := range p.Roles {
		facts = append(facts, []string{"Role", strings.TrimSuffix(rule.Group+"="+rule.Role+":"+strings.Join(rule.Domains, ","), ":")})
	}
	return facts
}

func oidcAccountRow(a admin.OIDCAccount) []string {
	login := ""
	if !a.LastLogin.IsZero() {
		login = day(a.LastLogin)
	}
	return []string{a.Address, a.Provider, a.Subject, login, oidcYesNo(a.MappedRole), oidcYesNo(a.Blocked)}
}

func oidcYesNo(b bool) string {
	if b {
		return "yes"
	}
	return "no"
}
