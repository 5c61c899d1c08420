package main

import (
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/sieve/scripts"
	"github.com/quorumail/quorumail/protocol/textfile"
)

// sieveCommand is about the scripts of accounts and of the site.
func sieveCommand() *cobra.Command {
	c := &cobra.Command{Use: "sieve", Short: "Manage Sieve filter scripts",
		Long: `Manage Sieve filter scripts. An account can have several scripts, of which one
is active.

Use "site" as ACCOUNT to manage the site-wide scripts. The site scripts named
"before" and "after" run before and after each user's script. The others are
available through "include :global".`}
	put := withJSON(&cobra.Command{Use: "put ACCOUNT NAME FILE", Short: "Check and store a script", Args: cobra.ExactArgs(3),
		Long: `Check and store a script, replacing any script with the same name. Use - as FILE
to read standard input. If the script has an error, it is rejected and the
existing script is kept.`,
		Example: "  quorumail sieve put an@example.org main rules.sieve --activate\n  quorumail sieve put site before office.sieve", RunE: runSievePut})
	put.Flags().Bool("activate", false, "make it the active script")
	c.AddCommand(put, sieveTestCommand(),
		withJSON(&cobra.Command{Use: "list ACCOUNT", Short: "List an account's scripts", Args: cobra.ExactArgs(1),
			Example: "  quorumail sieve list an@example.org\n  quorumail sieve list site", RunE: runSieveList}),
		withJSON(&cobra.Command{Use: "get ACCOUNT [NAME]", Short: "Print a script (by default, the active one)", Args: cobra.RangeArgs(1, 2),
			Example: "  quorumail sieve get an@example.org > rules.sieve", RunE: runSieveGet}),
		&cobra.Command{Use: "activate ACCOUNT NAME", Short: "Make a script the active one", Args: cobra.ExactArgs(2),
			Example: "  quorumail sieve activate an@example.org main", RunE: runSieveActivate},
		&cobra.Command{Use: "deactivate ACCOUNT", Short: "Deactivate the account's script; auto-reply and forwarding still apply", Args: cobra.ExactArgs(1),
			Example: "  quorumail sieve deactivate an@example.org", RunE: runSieveActivate},
		withYes(&cobra.Command{Use: "remove ACCOUNT NAME", Short: "Remove a script", Args: cobra.ExactArgs(2),
			Example: "  quorumail sieve remove an@example.org old", RunE: runSieveRemove}),
		&cobra.Command{Use: "check FILE", Short: "Check a script for errors (needs no running node)", Args: cobra.ExactArgs(1),
			Example: "  quorumail sieve check rules.sieve", RunE: runSieveCheck})
	return c
}

func sieveRequest(args []string) admin.SieveRequest {
	r := admin.SieveRequest{Account: args[0], Who: who()}
	if len(args) > 1 {
		r.Name = args[1]
	}
	return r
}

func runSieveList(cmd *cobra.Command, args []string) error {
	return queryList(cmd, "sieve.list", sieveRequest(args), "NAME ACTIVE FORWARDS BYTES", func(s admin.SieveScript) []string {
		return []string{s.Name, yesOrNo(s.Active), yesOrNo(s.Forwards), strconv.Itoa(s.SizeBytes)}
	})
}

func yesOrNo(b bool) string {
	if b {
		return "yes"
	}
	return "no"
}

func runSieveGet(cmd *cobra.Command, args []string) error {
	return query(cmd, "sieve.get", sieveRequest(args), func(cmd *cobra.Command, s admin.SieveScript) error {
		return printText(cmd, s.Text)
	})
}

func runSievePut(cmd *cobra.Command, args []string) (err error) {
	r := sieveRequest(args)
	r.Activate, _ = cmd.Flags().GetBool("activate")
	if r.Text, err = readScript(cmd, args[2]); err != nil {
		return err
	}
	s, err := call[admin.SieveScript](cmd, "sieve.put", r)
	switch {
	case err != nil:
		return err
	case wantsJSON(cmd):
		return printJSON(cmd.OutOrStdout(), s)
	case s.Active:
		say(cmd, "stored %q; it is active for new mail", s.Name)
	case r.Account == admin.SieveSite:
		say(cmd, "stored %[1]q; to use it in a script, write: include :global %[1]q;", s.Name)
	default:
		say(cmd, "stored %[1]q; to activate it, run: quorumail sieve activate %[2]s %[1]q", s.Name, r.Account)
	}
	return nil
}

func runSieveActivate(cmd *cobra.Command, args []string) error {
	s, err := call[admin.SieveScript](cmd, "sieve.activate", sieveRequest(args))
	if err == nil && s.Active {
		say(cmd, "%q is the active script of %s", s.Name, args[0])
	} else if err == nil {
		say(cmd, "%s has no active script", args[0])
	}
	return err
}

func runSieveRemove(cmd *cobra.Command, args []string) error {
	if err := confirm(cmd, fmt.Sprintf("The script %q of %s will be removed", args[1], args[0])); err != nil {
		return err
	}
	_, err := call[admin.SieveScript](cmd, "sieve.remove", sieveRequest(args))
	if err == nil {
		say(cmd, "removed %q", args[1])
	}
	return err
}

func runSieveCheck(cmd *cobra.Command, args []string) error {
	_, err := readScript(cmd, args[0])
	if err == nil {
		say(cmd, "the script is valid")
	}
	return err
}

// readScript checks a script here already, where the name of its file is known.
func readScript(cmd *cobra.Command, file string) ([]byte, error) {
	text, err := readSavedText(cmd, file)
	if err != nil {
		return nil, err
	}
	if _, err := scripts.Check(text); err != nil {
		return nil, fmt.Errorf("%s: %w", inputName(file), err)
	}
	return text, nil
}

// maxSavedTextBytes is the longest script in the widest encoding.
const maxSavedTextBytes = 4 * scripts.MaxScriptBytes

// readSavedText reads a file, or standard input for "-", as any editor saved it. An empty one is refused: most likely what was to write it has failed.
func readSavedText(cmd *cobra.Command, file string) ([]byte, error) {
	raw, err := readInput(cmd, file, maxSavedTextBytes)
	if err != nil {
		return nil, err
	}
	if len(raw) > maxSavedTextBytes {
		return nil, fmt.Errorf("%s is too large: the limit is %d KiB", inputName(file), maxSavedTextBytes>>10)
	}
	text, err := textfile.Decode(raw)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", inputName(file), err)
	}
	if len(text) == 0 {
		return nil, fmt.Errorf("%s is empty", inputName(file))
	}
	return text, nil
}

func inputName(file string) string {
	if file == "-" {
		return "standard input"
	}
	return file
}
