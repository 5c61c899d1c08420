package main

import (
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
)

func certificateUploadCommand() *cobra.Command {
	c := withJSON(&cobra.Command{Use: "upload FILE...", Short: "Use your own certificate on all nodes and front ends", Args: cobra.MinimumNArgs(1),
		Long: `Use your own certificate on all nodes and front ends. The files hold the
certificate, its chain and its private key, in any order. An uploaded certificate
takes precedence over ACME, and is not renewed automatically.`,
		Example: "  quorumail certificate upload fullchain.pem privkey.pem",
		RunE: func(cmd *cobra.Command, paths []string) error {
			var r admin.CertificateUpload
			r.Force, _ = cmd.Flags().GetBool("force")
			for _, path := range paths {
				file, err := os.ReadFile(path)
				if err != nil {
					return err
				}
				r.Files = append(r.Files, file)
			}
			return query(cmd, "certificate.upload", r, showUploadedCertificate)
		}})
	c.Flags().Bool("force", false, "accept a certificate that lacks a required name or is not from a public CA")
	return c
}

func certificateRemoveUploadCommand() *cobra.Command {
	return withYes(withJSON(&cobra.Command{Use: "remove-upload", Short: "Delete the uploaded certificate and its key", Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := confirm(cmd, "This deletes the uploaded certificate. Without an ACME certificate, browsers that have seen it will reject the cluster's self-signed one"); err != nil {
				return err
			}
			return query(cmd, "certificate.remove-upload", admin.Empty{}, showUploadedCertificate)
		}}))
}

func showUploadedCertificate(cmd *cobra.Command, c admin.CertificateCoverage) error {
	switch u := c.Uploaded; {
	case wantsJSON(cmd):
		return printJSON(cmd.OutOrStdout(), c)
	case u == nil:
		say(cmd, "No certificate is uploaded.")
	default:
		say(cmd, "The uploaded certificate is valid for %s until %s.", strings.Join(u.Names, ", "), minute(u.Until))
		if !u.From.IsZero() {
			say(cmd, "It comes into use at %s, when resolvers have its TLSA record.", minute(u.From))
		}
	}
	return nil
}
