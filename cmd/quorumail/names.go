package main

import (
	"cmp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// commandAliases lists other names of commands, by command path. Some of them are the names that
// earlier releases used, so an entry must never be removed.
var commandAliases = map[string][]string{
	"account":                {"user"},
	"account 2fa":            {"two-factor", "second-factor"},
	"account passwd":         {"password"},
	"account session revoke": {"end"},
	"admin resource-usage":   {"spent"},
	"certificate":            {"cert"},
	"contacts":               {"contact"},
	"directory":              {"ldap"},
	"dns zone rollover":      {"roll"},
	"dns zone transfer-key":  {"tsig-key"},
	"invite":                 {"join-token"},
	"route":                  {"transport"},
	"set":                    {"settings"},
	"token revoke":           {"remove", "delete"},
	"vacation":               {"auto-reply"},
}

// verbSynonyms lists the verbs that subcommands accept in place of each other.
var verbSynonyms = [][]string{
	{"add", "create"},
	{"remove", "delete", "rm"},
	{"list", "ls"},
	{"show", "get"},
	{"set", "modify"},
	{"on", "enable"},
	{"off", "disable"},
}

// commandSuggestions lists words that are not commands, but for which the error suggests one.
var commandSuggestions = map[string][]string{
	"import": {"migrate"},
	"queue":  {"postqueue", "postsuper"},
	"set":    {"postconf"},
}

// flagAliases maps other names of flags to the names that help shows, by command path. An entry
// also applies to the subcommands. Most are names from earlier releases and must never be removed.
var flagAliases = map[string]map[string]string{
	"audit":           {"who": "actor"},
	"dev":             {"also": "extra-config"},
	"directory":       {"remember": "password-cache-ttl", "set-aside": "release-address"},
	"dkim":            {"wait": "no-activate"},
	"dns zone export": {"by-hand": "manual"},
	"import":          {"again": "reimport", "over-quota": "ignore-quota"},
	"route set":       {"relayhost": "smarthost"},
}

// addAliases applies the tables above to all commands below parent.
func addAliases(parent *cobra.Command) {
	for _, c := range parent.Commands() {
		_, path, _ := strings.Cut(c.CommandPath(), " ")
		c.Aliases = slices.Concat(commandAliases[path], synonymsOf(c))
		c.SuggestFor = commandSuggestions[path]
		if aliases := flagAliases[path]; aliases != nil {
			addFlagAliases(c, aliases)
		}
		addAliases(c)
	}
}

// synonymsOf returns the other verbs that a subcommand accepts. There are none if the parent takes
// arguments: "backup ls" must continue to mean the directory ls.
func synonymsOf(c *cobra.Command) []string {
	if parent := c.Parent(); !parent.HasParent() || parent.Use != parent.Name() {
		return nil
	}
	for _, verbs := range verbSynonyms {
		if i := slices.Index(verbs, c.Name()); i >= 0 {
			return slices.Concat(verbs[:i], verbs[i+1:])
		}
	}
	return nil
}

// addFlagAliases makes c and its subcommands accept the aliases, and mentions them in help. A flag
// may be declared and looked up under either name.
func addFlagAliases(c *cobra.Command, aliases map[string]string) {
	for alias, name := range aliases {
		if f := cmp.Or(c.Flags().Lookup(name), c.Flags().Lookup(alias)); f != nil {
			f.Usage += " (alias: --" + alias + ")"
		}
	}
	c.Flags().SetNormalizeFunc(func(_ *pflag.FlagSet, name string) pflag.NormalizedName {
		return pflag.NormalizedName(cmp.Or(aliases[name], name))
	})
	for _, sub := range c.Commands() {
		addFlagAliases(sub, aliases)
	}
}
