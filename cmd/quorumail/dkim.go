package main

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
)

func dkimCommand() *cobra.Command {
	c := &cobra.Command{Use: "dkim", Short: "Manage DKIM signing keys",
		Long: `Manage DKIM signing keys.

Each domain signs with two keys, rsa-2048 and ed25519. The keys are replicated
to all nodes and encrypted with the file secrets.key in the data directory.

The commands print DNS records in zone file format. Publish them in the domain's
zone.`}
	show := withJSON(&cobra.Command{Use: "show [DOMAIN]", Short: "Print the DKIM records to publish in DNS", Args: cobra.MaximumNArgs(1), RunE: func(cmd *cobra.Command, args []string) error {
		return callDKIM(cmd, "dkim.show", args)
	}})
	create := dkimChange("create DOMAIN", "dkim.create", "Generate DKIM keys for a domain and start signing",
		"Signing starts immediately. Receivers treat the mail as unsigned until the\nrecords are published. With --no-activate, signing starts only when you run\n\"dkim activate\".")
	rotate := dkimChange("rotate DOMAIN", "dkim.rotate", "Generate new DKIM keys and switch to them",
		"Keep the old records in DNS for 7 more days, so that mail in transit can still\nbe verified. With --no-activate, the old keys continue to sign until you run\n\"dkim activate\", which gives you time to publish the new records first.")
	for _, cmd := range []*cobra.Command{create, rotate} {
		cmd.Flags().Bool("no-activate", false, "do not sign with the new keys until \"dkim activate\" is run")
	}
	c.AddCommand(show, create, rotate, dkimChange("activate DOMAIN", "dkim.activate", "Start signing with the newest keys", "All older keys stop signing."), dkimRemoveCommand())
	return c
}

// dkimChange is a command that changes keys and prints them.
func dkimChange(use, method, short, long string) *cobra.Command {
	return withJSON(&cobra.Command{Use: use, Short: short, Long: short + ".\n\n" + long, Args: cobra.ExactArgs(1), RunE: func(cmd *cobra.Command, args []string) error {
		return callDKIM(cmd, method, args)
	}})
}

func callDKIM(cmd *cobra.Command, method string, args []string) error {
	r := admin.DKIMRequest{Who: who()}
	if len(args) > 0 {
		r.Domain = args[0]
	}
	r.Wait, _ = cmd.Flags().GetBool("no-activate")
	return query(cmd, method, r, printDKIM)
}

func dkimRemoveCommand() *cobra.Command {
	c := withYes(&cobra.Command{Use: "remove DOMAIN", Short: "Delete a domain's DKIM keys and stop signing its mail", Args: cobra.ExactArgs(1),
		Example: "  quorumail dkim remove example.org --keys qm202611a",
		RunE: func(cmd *cobra.Command, args []string) error {
			r := admin.DKIMRequest{Domain: args[0], Who: who()}
			r.Keys, _ = cmd.Flags().GetString("keys")
			what := fmt.Sprintf("This deletes all DKIM keys of %s; its mail will no longer be signed", args[0])
			if r.Keys != "" {
				what = fmt.Sprintf("This deletes the DKIM keys %s of %s", r.Keys, args[0])
			}
			if err := confirm(cmd, what); err != nil {
				return err
			}
			if r.Keys != "" {
				return change(cmd, "dkim.remove", r, "%s, keys %s: removed; if they were in use, keep their DNS records for 7 more days", args[0], r.Keys)
			}
			return change(cmd, "dkim.remove", r, "%s: removed; keep its DKIM records in DNS for 7 more days", args[0])
		}})
	c.Flags().String("keys", "", "delete only the key pair with this name")
	return c
}

// printDKIM prints a piece of a zone file, which says in comments what it is.
func printDKIM(cmd *cobra.Command, list []admin.DKIMKeys) error {
	var b strings.Builder
	for _, k := range list {
		fmt.Fprintf(&b, "; %s, keys %s, created %s: %s\n", k.Domain, k.Keys, day(k.Made), dkimState(k, time.Now()))
		for _, r := range k.Records {
			b.WriteString(r.Zone)
		}
	}
	return printText(cmd, cmp.Or(b.String(), "; no domain has DKIM keys; generate them with \"quorumail dkim create DOMAIN\"\n"))
}

func dkimState(k admin.DKIMKeys, now time.Time) string {
	switch {
	case k.Trouble != "":
		return "CANNOT SIGN: " + k.Trouble
	case k.State == admin.DKIMWaits:
		return fmt.Sprintf("not active yet; to start signing, run: quorumail dkim activate %s", k.Domain)
	case k.State == admin.DKIMSigns:
		return "active"
	case now.Before(k.Until):
		return fmt.Sprintf("retired; keep these records until %s", day(k.Until))
	}
	return fmt.Sprintf("retired; remove these records, then run: quorumail dkim remove %s --keys %s", k.Domain, k.Keys)
}
