package main

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
)

func dnsRecordCommand() *cobra.Command {
	c := &cobra.Command{Use: "record", Short: "Manage manual records in hosted zones",
		Long: `Manage manual records in the zones that the nodes host. Use fully qualified
names.

A manual record overrides the generated records with the same name and type. A
manual TXT record overrides only those with the same purpose, such as v=spf1.`}
	add := withJSON(&cobra.Command{Use: "add NAME TYPE VALUE...", Short: "Add a record", Args: cobra.MinimumNArgs(3),
		Example: `  quorumail dns record add www.example.org A 192.0.2.80
  quorumail dns record add example.org TXT "v=spf1 mx include:provider.example -all"
  quorumail dns record add example.org CAA 0 issue ca.example --ttl 3600`,
		RunE: func(cmd *cobra.Command, args []string) error {
			r := recordRequest(args)
			r.TTL, _ = cmd.Flags().GetUint32("ttl")
			return callZoneChange(cmd, "dns.record.add", r)
		}})
	add.Flags().Uint32("ttl", 0, "TTL in seconds for all records with this name and type (default: their current TTL, or 300)")
	remove := withJSON(&cobra.Command{Use: "remove NAME TYPE [VALUE...]", Short: "Remove a manual record, or all with the given name and type", Args: cobra.MinimumNArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			return callZoneChange(cmd, "dns.record.remove", recordRequest(args))
		}})
	list := withJSON(&cobra.Command{Use: "list NAME", Short: "List the records of a zone, or of a name and its subdomains", Args: cobra.ExactArgs(1), RunE: runRecordList})
	c.AddCommand(add, remove, list)
	return c
}

func recordRequest(args []string) admin.ZoneRecordRequest {
	return admin.ZoneRecordRequest{Name: args[0], Type: args[1], Value: strings.Join(args[2:], " ")}
}

func callZoneChange(cmd *cobra.Command, method string, request any) error {
	return query(cmd, method, request, func(cmd *cobra.Command, change admin.ZoneChange) error {
		say(cmd, "%s: %d added, %d removed; serial %d", change.Zone, change.Added, change.Removed, change.Serial)
		sayNotes(cmd, change.Notes)
		return nil
	})
}

func runRecordList(cmd *cobra.Command, args []string) error {
	return queryList(cmd, "dns.record.list", admin.ZoneName{Zone: args[0]}, "NAME TTL TYPE SOURCE VALUE", func(r admin.ZoneRecord) []string {
		from := "generated"
		if r.ByHand {
			from = "manual"
		}
		if r.Absent != "" {
			from += ", " + r.Absent
		}
		return []string{r.Name, fmt.Sprint(r.TTL), r.Type, from, r.Value}
	})
}
