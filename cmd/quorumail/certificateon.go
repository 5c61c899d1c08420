package main

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/config"
)

func certificateOnCommand() *cobra.Command {
	c := withOrderWait(&cobra.Command{Use: "on", Short: "Obtain and renew the certificate automatically with ACME", Args: cobra.NoArgs, RunE: runCertificateOn,
		Long: `Register with an ACME server and obtain one certificate for all nodes. The
cluster renews it automatically. Public servers publish the certified names.

Each name must resolve to the nodes, with port 443 or 80 reachable, or be in a
DNS zone that the cluster hosts. With hosted zones, the first order waits 75
seconds for the TLSA records.

Running the command again changes only the options that you give. It exits with
status 1 if a name that mail depends on cannot be validated, and with 75 if
--wait expires. ACME stays on in both cases.`,
		Example: "  quorumail certificate on\n  quorumail certificate on --server https://ca.example.org/acme/directory --ca root.pem --agree-tos"})
	f := c.Flags()
	f.String("server", "", "letsencrypt, letsencrypt-staging or an ACME directory URL (default: the current server, or letsencrypt)")
	f.Bool("agree-tos", false, "agree to the server's terms of service without a prompt")
	f.String("contact", "", "contact address for the ACME account")
	f.String("ca", "", "file with the CA certificate of the ACME server, if the system does not trust it")
	f.String("eab-id", "", "external account binding ID; its key is prompted for or read from standard input")
	f.StringSlice("challenge", nil, "challenge types to try, in order: dns-01, tls-alpn-01, http-01 (default: all)")
	f.String("profile", "", "certificate profile offered by the server")
	f.String("key-type", "", "type of the first key: ecdsa or rsa (default ecdsa)")
	return c
}

func runCertificateOn(cmd *cobra.Command, _ []string) error {
	before, err := call[admin.ClientCertificate](cmd, "certificate.show", admin.Empty{})
	if err != nil {
		return err
	}
	r := admin.ACMERequest{AgreeToTerms: true}
	r.KeyType, _ = cmd.Flags().GetString("key-type")
	if r.ACMEServer, err = acmeServerOf(cmd, before.Server); err != nil {
		return err
	}
	if err := agreeToTerms(cmd, r.ACMEServer); err != nil {
		return err
	}
	if r.BindingID, _ = cmd.Flags().GetString("eab-id"); r.BindingID != "" {
		if r.BindingKey, err = readSecret(cmd, "key of the external account binding"); err != nil {
			return err
		}
	}
	return orderCertificate(cmd, "certificate.on", r)
}

// acmeServerOf is the server from before, with what the flags change. Another server takes over neither CA nor profile.
func acmeServerOf(cmd *cobra.Command, s admin.ACMEServer) (_ admin.ACMEServer, err error) {
	known := map[string]string{"letsencrypt": "https://acme-v02.api.letsencrypt.org/directory", "letsencrypt-staging": "https://acme-staging-v02.api.letsencrypt.org/directory"}
	f := cmd.Flags()
	named, _ := f.GetString("server")
	if named == "" && f.Changed("server") { // an empty variable in a script must not send inner names to a public server
		return s, usageError{errors.New("--server is empty")}
	}
	if directory := cmp.Or(known[strings.ToLower(named)], named, s.Directory, known["letsencrypt"]); directory != s.Directory {
		s.Directory, s.Roots, s.Profile = directory, "", ""
	}
	if f.Changed("contact") {
		s.Contact, _ = f.GetString("contact")
	}
	if f.Changed("profile") {
		s.Profile, _ = f.GetString("profile")
	}
	if f.Changed("challenge") {
		s.Challenges, _ = f.GetStringSlice("challenge")
	}
	if file, _ := f.GetString("ca"); file != "" {
		if s.Roots, err = config.ReadCertificates(file); err != nil {
			return s, fmt.Errorf("read --ca: %w", err)
		}
	} else if f.Changed("ca") {
		s.Roots = ""
	}
	return s, nil
}

// agreeToTerms asks the server nothing unless a person is there to read the answer.
func agreeToTerms(cmd *cobra.Command, server admin.ACMEServer) error {
	if agreed, _ := cmd.Flags().GetBool("agree-tos"); agreed {
		return nil
	}
	if _, ok := terminal(cmd); !ok {
		return usageError{fmt.Errorf("you must agree to the terms of service of %s: add --agree-tos, or run the command in a terminal to see them", server.Directory)}
	}
	terms, err := call[admin.ACMETerms](cmd, "certificate.terms", server)
	if err != nil {
		return err
	}
	return confirm(cmd, fmt.Sprintf("You agree to the terms of service of %s (%q). The server may publish the names in the certificate", server.Directory, cmp.Or(terms.URL, "no URL given")))
}
