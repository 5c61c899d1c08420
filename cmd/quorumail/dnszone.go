package main

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/protocol/textfile"
)

func dnsZoneCommand() *cobra.Command {
	c := &cobra.Command{Use: "zone", Short: "Manage DNS zones hosted on the nodes",
		Long: `Manage the zones for which the nodes are authoritative name servers. Every node
with listeners.dns set serves them.

The cluster generates the mail records automatically. The host names for clients
resolve to the nodes that are ready.`}
	add := zoneOptionsCommand("add", "Host a zone on the nodes")
	add.Example = "  quorumail dns zone add example.org\n  quorumail dns zone add 192.0.2.0/24   # the reverse zone of a network"
	set := zoneOptionsCommand("set", "Change the options of a zone")
	set.Flags().Bool("now", false, "with --dnssec=false: delete the keys immediately; validation fails while the parent zone has a DS record")
	set.Flags().Uint32("serial-above", 0, "raise the serial above this value, which a secondary has from a former primary")
	set.Example = "  quorumail dns zone set example.org --secondaries 192.0.2.53 --name-servers ns1.provider.example,ns2.provider.example"
	show := withJSON(&cobra.Command{Use: "show ZONE", Short: "Show a zone and the records needed in its parent zone", Args: cobra.ExactArgs(1), RunE: func(cmd *cobra.Command, args []string) error {
		return callZone(cmd, "dns.zone.show", admin.ZoneName{Zone: args[0]})
	}})
	roll := withJSON(&cobra.Command{Use: "rollover ZONE ksk|zsk", Short: "Start a DNSSEC key rollover ahead of schedule", Args: cobra.ExactArgs(2), RunE: func(cmd *cobra.Command, args []string) error {
		return callZone(cmd, "dns.zone.roll", admin.ZoneRollRequest{Zone: args[0], Role: args[1]})
	}})
	c.AddCommand(add, set, show, roll, zoneListCommand(), zoneRemoveCommand(), transferKeyCommand(), zoneExportCommand(), zoneImportCommand())
	return c
}

func zoneOptionsCommand(verb, short string) *cobra.Command {
	c := withJSON(&cobra.Command{Use: verb + " ZONE", Short: short, Args: cobra.ExactArgs(1), RunE: func(cmd *cobra.Command, args []string) error {
		return callZone(cmd, "dns.zone."+verb, zoneRequest(cmd, args[0]))
	}})
	f := c.Flags()
	f.String("name-servers", "", "host names for the NS records, comma-separated; \"\" for the nodes with listeners.dns")
	f.String("secondaries", "", "addresses of secondary servers, which receive NOTIFY and transfer the zone with its TSIG key")
	f.String("contact", "", "contact address in the SOA record; \"\" for the zone's postmaster")
	f.Uint32("client-ttl", 5, "TTL in seconds of the records that point clients to ready nodes")
	f.Bool("dnssec", true, "sign the zone; with =false, signing stops once the parent zone has no DS record")
	f.String("dane", admin.DANESafe, "publish TLSA records: safe (except for certificate files, whose keys can change without notice), always or off")
	return c
}

func zoneRequest(cmd *cobra.Command, zone string) admin.ZoneRequest {
	f, r := cmd.Flags(), admin.ZoneRequest{Zone: zone}
	r.Now, _ = f.GetBool("now")
	list := func(name string) ([]string, error) {
		text, err := f.GetString(name)
		return append([]string{}, config.List(text)...), err
	}
	r.NameServers, r.Secondaries = ifChanged(cmd, "name-servers", list), ifChanged(cmd, "secondaries", list)
	r.Contact, r.DANE = ifChanged(cmd, "contact", f.GetString), ifChanged(cmd, "dane", f.GetString)
	r.ClientTTL, r.DNSSEC = ifChanged(cmd, "client-ttl", f.GetUint32), ifChanged(cmd, "dnssec", f.GetBool)
	r.SerialAbove = ifChanged(cmd, "serial-above", f.GetUint32)
	return r
}

// ifChanged is the value of a flag; nil: it was not given.
func ifChanged[T any](cmd *cobra.Command, name string, get func(string) (T, error)) *T {
	value, err := get(name)
	if err != nil || !cmd.Flags().Changed(name) {
		return nil
	}
	return &value
}

func callZone(cmd *cobra.Command, method string, request any) error {
	z, err := call[admin.Zone](cmd, method, request)
	if err != nil {
		return err
	}
	facts := [][]string{{"zone", z.Zone}, {"serial", fmt.Sprint(z.Serial)}, {"name servers", strings.Join(z.NameServers, ", ")}, {"contact", z.Contact},
		{"client TTL", fmt.Sprint(z.ClientTTL, "s")}, {"manual records", fmt.Sprint(z.ByHand)}, {"DNSSEC", z.DNSSEC}, {"parent DS", z.ParentDS}, {"DANE", z.DANE}}
	for _, k := range z.Keys {
		facts = append(facts, []string{fmt.Sprint(strings.ToUpper(k.Role), " ", k.Tag), k.State + " since " + day(k.Since)})
	}
	for _, s := range z.Secondaries {
		state := "up to date"
		if s.Trouble != "" {
			state = s.Trouble
		}
		facts = append(facts, []string{"secondary", s.Address + ": " + state})
	}
	if err := showFields(cmd, z, facts); err != nil {
		return err
	}
	say(cmd, "\n%s", parentText(z.Parent))
	sayNotes(cmd, z.Notes)
	return nil
}

// parentText can be pasted into the zone above.
func parentText(records []admin.DNSRecord) string {
	var b strings.Builder
	b.WriteString("; Records for the parent zone: give these to your registrar or the parent zone's operator\n")
	for _, r := range records {
		for _, found := range r.Found {
			fmt.Fprintf(&b, "; currently: %q\n", found)
		}
		b.WriteString(r.Zone)
	}
	return strings.TrimSuffix(b.String(), "\n")
}

func sayNotes(cmd *cobra.Command, notes []string) {
	for _, note := range notes {
		say(cmd, "Note: %s", note)
	}
}

func zoneListCommand() *cobra.Command {
	return withJSON(&cobra.Command{Use: "list", Short: "List hosted zones", Args: cobra.NoArgs, RunE: func(cmd *cobra.Command, _ []string) error {
		return queryList(cmd, "dns.zone.list", admin.Empty{}, "ZONE SERIAL DNSSEC MANUAL SECONDARIES NAME-SERVERS", func(z admin.Zone) []string {
			return []string{z.Zone, fmt.Sprint(z.Serial), z.DNSSEC, fmt.Sprint(z.ByHand), fmt.Sprint(len(z.Secondaries)), strings.Join(z.NameServers, ", ")}
		})
	}})
}

func zoneRemoveCommand() *cobra.Command {
	return withYes(&cobra.Command{Use: "remove ZONE", Short: "Remove a zone with its records and keys", Args: cobra.ExactArgs(1), RunE: func(cmd *cobra.Command, args []string) error {
		if err := confirm(cmd, fmt.Sprintf("The nodes will stop serving %s, and its manual records and keys will be deleted", args[0])); err != nil {
			return err
		}
		return change(cmd, "dns.zone.remove", admin.ZoneName{Zone: args[0]}, "%s: removed", args[0])
	}})
}

func transferKeyCommand() *cobra.Command {
	c := withJSON(&cobra.Command{Use: "transfer-key ZONE", Short: "Show or replace the TSIG key for zone transfers", Args: cobra.ExactArgs(1), RunE: runTransferKey,
		Example: "  quorumail dns zone transfer-key example.org --name provider-key --algorithm hmac-sha512 --secret-stdin < secret-file"})
	f := c.Flags()
	f.Bool("new", false, "generate a new key; the old key stops working immediately")
	f.Bool("secret-stdin", false, "use an existing key: read its base64 secret from the first line of standard input")
	f.String("name", "", "name of the new key (default: the zone name)")
	f.String("algorithm", "", "algorithm of the new key: hmac-sha256 (default), hmac-sha384, hmac-sha512 or hmac-sha1")
	return c
}

func runTransferKey(cmd *cobra.Command, args []string) (err error) {
	f, r := cmd.Flags(), admin.TransferKeyRequest{Zone: args[0]}
	r.Name, _ = f.GetString("name")
	r.Algorithm, _ = f.GetString("algorithm")
	fresh, _ := f.GetBool("new")
	if stdin, _ := f.GetBool("secret-stdin"); stdin {
		if r.Secret, err = readLine(cmd.InOrStdin()); err != nil || r.Secret == "" {
			return usageError{fmt.Errorf("no secret on standard input: provide it as one line")}
		}
	}
	switch {
	case fresh || r.Secret != "":
		return queryFields(cmd, "dns.zone.set-transfer-key", r, transferKeyFacts)
	case r.Name != "" || r.Algorithm != "":
		return usageError{fmt.Errorf("--name and --algorithm require --new or --secret-stdin")}
	}
	return queryFields(cmd, "dns.zone.transfer-key", admin.ZoneName{Zone: r.Zone}, transferKeyFacts)
}

func transferKeyFacts(key admin.TransferKey) [][]string {
	return [][]string{{"name", key.Name}, {"algorithm", key.Algorithm}, {"secret", key.Secret}}
}

func zoneExportCommand() *cobra.Command {
	c := withJSON(&cobra.Command{Use: "export ZONE", Short: "Print a zone as a zone file", Args: cobra.ExactArgs(1), RunE: func(cmd *cobra.Command, args []string) error {
		r := admin.ZoneFileRequest{Zone: args[0]}
		r.Signed, _ = cmd.Flags().GetBool("signed")
		r.ByHand, _ = cmd.Flags().GetBool("manual")
		return query(cmd, "dns.zone.export", r, func(cmd *cobra.Command, file admin.ZoneFile) error {
			return printText(cmd, file.Text)
		})
	}})
	c.Flags().Bool("signed", false, "include DNSSEC keys and signatures")
	c.Flags().Bool("manual", false, "export only the manual records")
	return c
}

func zoneImportCommand() *cobra.Command {
	c := withJSON(&cobra.Command{Use: "import ZONE FILE", Short: "Import the records of a zone file", Args: cobra.ExactArgs(2),
		Long: `Import the records of a zone file as manual records. Either all records are
imported or none. Use - as FILE to read standard input.

The SOA record, the zone's own NS records, DNSSEC records and records that the
cluster generates are skipped. The zone's serial is raised above the file's.`,
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			r := admin.ZoneImportRequest{Zone: args[0]}
			r.Replace, _ = cmd.Flags().GetBool("replace")
			r.DryRun, _ = cmd.Flags().GetBool("dry-run")
			if r.Text, err = readZoneFile(cmd, args[1]); err != nil {
				return fmt.Errorf("read the zone file: %w", err)
			}
			if r.DryRun {
				say(cmd, "Dry run: nothing is changed. The result would be:")
			}
			return callZoneChange(cmd, "dns.zone.import", r)
		}})
	c.Flags().Bool("replace", false, "remove manual records that are not in the file")
	c.Flags().Bool("dry-run", false, "show what would change without changing anything")
	return c
}

// maxZoneFileBytes leaves room in the request for what JSON makes of quotes and tabs.
const maxZoneFileBytes = 4 << 20

func readZoneFile(cmd *cobra.Command, path string) (string, error) {
	raw, err := readInput(cmd, path, maxZoneFileBytes)
	if err != nil {
		return "", err
	}
	if len(raw) > maxZoneFileBytes {
		return "", fmt.Errorf("the file is larger than %d MiB", maxZoneFileBytes>>20)
	}
	text, err := textfile.Decode(raw)
	return string(text), err
}
