package main

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

// execute runs a command line in this process and returns its standard output.
func execute(line string) (string, error) {
	var out bytes.Buffer
	root := rootCommand()
	root.SetOut(&out)
	root.SetErr(new(bytes.Buffer))
	root.SetArgs(words(line))
	err := root.Execute()
	return out.String(), err
}

func eachCommand(c *cobra.Command, visit func(*cobra.Command)) {
	visit(c)
	for _, sub := range c.Commands() {
		eachCommand(sub, visit)
	}
}

func TestAliasesSelectTheSameCommand(t *testing.T) {
	for typed, want := range map[string]string{
		"account second-factor reset": "account 2fa reset",
		"account session end":         "account session revoke",
		"admin spent":                 "admin resource-usage",
		"dns zone roll":               "dns zone rollover",
		"user create":                 "account add",
		"domain delete":               "domain remove",
		"dkim add":                    "dkim create",
		"queue rm":                    "queue delete",
		"cert enable":                 "certificate on",
		"backup ls":                   "backup", // ls is a directory name here
	} {
		c, _, err := rootCommand().Find(words(typed))
		if err != nil || c.CommandPath() != "quorumail "+want {
			t.Errorf("%s selects %s (%v), want %s", typed, c.CommandPath(), err, want)
		}
	}
}

func TestFormerFlagNamesSetTheSameFlag(t *testing.T) {
	for _, tt := range []struct{ command, former, flag, value string }{
		{"audit", "--who an", "actor", "an"},
		{"dev", "--also=more.toml", "extra-config", "more.toml"},
		{"directory add", "--remember 3d", "password-cache-ttl", "3d"},
		{"directory set", "--remember 3d", "password-cache-ttl", "3d"},
		{"directory sync", "--set-aside a --release-address b", "release-address", "[a,b]"},
		{"dkim create", "--wait", "no-activate", "true"},
		{"dkim rotate", "--wait", "no-activate", "true"},
		{"dns zone export", "--by-hand", "manual", "true"},
		{"import imap", "--again", "reimport", "true"},
		{"import mbox", "--over-quota", "ignore-quota", "true"},
		{"route set", "--relayhost mail.example.org", "smarthost", "mail.example.org"},
	} {
		c, args, _ := rootCommand().Find(words(tt.command + " " + tt.former))
		if err := c.ParseFlags(args); err != nil {
			t.Errorf("%s %s: %v", tt.command, tt.former, err)
			continue
		}
		if f := c.Flag(tt.flag); !f.Changed || f.Value.String() != tt.value {
			t.Errorf("%s %s: --%s is %s, want %s", tt.command, tt.former, tt.flag, f.Value, tt.value)
		}
		if help, _ := execute(tt.command + " --help"); !strings.Contains(help, "\n      --"+tt.flag+" ") {
			t.Errorf("the help of %s does not list --%s:\n%s", tt.command, tt.flag, help)
		}
	}
}

func TestRenamedDirectoryFlagKeepsItsSettingKey(t *testing.T) {
	c, args, _ := rootCommand().Find(words("directory set --password-cache-ttl 3d"))
	if err := c.ParseFlags(args); err != nil {
		t.Fatal(err)
	}
	if got, err := directorySettings(c); err != nil || len(got) != 1 || got["remember"] != "3d" {
		t.Errorf("settings %v (%v), want only remember=3d", got, err)
	}
}

func TestCompletionAcceptsAliases(t *testing.T) {
	for line, want := range map[string]string{
		"account second-factor res":      "reset\t",
		"dns zone export --by-hand --si": "--signed\t",
		"dns zone export --ma":           "--manual\t",
		"audit --who an --me":            "--method\t",
	} {
		if out, err := execute("__complete " + line); err != nil || !strings.HasPrefix(out, want) {
			t.Errorf("%s completes to %q (%v), want %q", line, out, err, want)
		}
	}
}

func TestNamesAreUnambiguous(t *testing.T) {
	eachCommand(rootCommand(), func(parent *cobra.Command) {
		var seen []string
		for _, c := range parent.Commands() {
			for _, name := range append([]string{c.Name()}, c.Aliases...) {
				if slices.Contains(seen, name) {
					t.Errorf("%s %s names two commands", parent.CommandPath(), name)
				}
				seen = append(seen, name)
			}
		}
	})
}

func TestAliasTablesNameExistingCommands(t *testing.T) {
	paths := map[string]bool{}
	eachCommand(rootCommand(), func(c *cobra.Command) { paths[c.CommandPath()] = true })
	check := func(path string) {
		if !paths["quorumail "+path] {
			t.Errorf("there is no command %q", path)
		}
	}
	for path := range commandAliases {
		check(path)
	}
	for path := range commandSuggestions {
		check(path)
	}
	for path := range flagAliases {
		check(path)
	}
}

func TestPostfixCommandsGetASuggestion(t *testing.T) {
	_, err := execute("postqueue")
	if exitCode(err) != exitUsage || !strings.Contains(err.Error(), `did you mean "queue"?`) {
		t.Errorf("postqueue: %v", err)
	}
}

func TestEveryTopLevelCommandIsInAGroup(t *testing.T) {
	root := rootCommand()
	for _, c := range root.Commands() {
		if !c.Hidden && !root.ContainsGroup(c.GroupID) {
			t.Errorf("%s is in no group of --help: add it with addGroup", c.Name())
		}
	}
}
