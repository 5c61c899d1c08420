package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/internal/tlspin"
	"github.com/quorumail/quorumail/ops/admin"
)

// pinDirectory offers to pin the certificates that a request's settings reject, and adds the
// confirmed ones to the settings. It reports whether to prompt for the service account's password,
// which a new pin requires.
func pinDirectory(cmd *cobra.Command, r admin.DirectoryRequest, isNew bool) (askPassword bool, _ error) {
	seen, err := call[admin.DirectoryCertificates](cmd, "directory.certificates", admin.DirectoryCertificatesRequest{Name: r.Name, New: isNew, Settings: r.Settings})
	if err != nil {
		return false, nil // the node may be of an older version, and the request itself reports any other error
	}
	_, interactive := terminal(cmd)
	rejected := slices.DeleteFunc(slices.Clone(seen.Certificates), func(c admin.DirectoryCertificate) bool { return c.Rejected == "" })
	if len(rejected) > 0 {
		pins, err := confirmDirectoryCertificates(cmd, rejected, seen.Keep)
		switch {
		case err == nil:
			r.Settings["fingerprint"] = pins
		case !interactive && (r.Force || len(rejected) < len(seen.Certificates)): // a script may save settings with servers that fail
			fmt.Fprintf(cmd.ErrOrStderr(), "warning: %v\n", err)
		default:
			return false, err
		}
	}
	_, changed := r.Settings["fingerprint"]
	_, bindChanged := r.Settings["bind-dn"]
	return interactive && changed && !bindChanged && seen.BindDN != "", nil
}

// confirmDirectoryCertificates returns the value of the fingerprint setting that accepts all
// servers. Without a terminal it shows every certificate, and its error names all fingerprints.
func confirmDirectoryCertificates(cmd *cobra.Command, rejected []admin.DirectoryCertificate, keep []string) (_ string, unconfirmed error) {
	pins, err := tlspin.ParseList(strings.Join(keep, ","))
	if err != nil {
		return "", err
	}
	_, interactive := terminal(cmd)
	kept := len(pins)
	for _, c := range rejected {
		pin, err := tlspin.Parse(c.Fingerprint)
		if err != nil {
			return "", err
		}
		if slices.Contains(pins[kept:], pin) { // several servers share it
			continue
		}
		shown := tlspin.Certificate{Subject: c.Subject, Issuer: c.Issuer, NotAfter: c.Expires, Fingerprint: pin}
		unconfirmed = confirmCertificate(cmd, c.URL, &tlspin.RejectedError{Certificate: shown, Err: errors.New(c.Rejected)}, pins...)
		if unconfirmed != nil && interactive {
			break
		}
		pins, keep = append(pins, pin), append(keep, c.Fingerprint)
	}
	return strings.Join(keep, ","), unconfirmed
}
