package main

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/internal/tlspin"
)

// confirmCertificate shows a certificate that was rejected and asks whether to pin it. It returns
// nil if the administrator agrees. Without a terminal it fails and names the flag to add; keep
// lists the pins that the flag must repeat. No --yes skips the question, because a script would
// then trust whoever answers.
func confirmCertificate(cmd *cobra.Command, server string, rejected *tlspin.RejectedError, keep ...tlspin.Fingerprint) error {
	c := rejected.Certificate
	fmt.Fprintf(cmd.ErrOrStderr(), `The certificate of %s is not trusted: %v
  Subject:  %s
  Issuer:   %s
  Expires:  %s
  SHA-256:  %s
Compare the fingerprint with this command's output on that server:
  openssl x509 -noout -fingerprint -sha256 -in CERTIFICATE-FILE
`, server, rejected.Err, c.Subject, c.Issuer, c.NotAfter.Format(time.DateOnly), c.Fingerprint)
	if _, ok := terminal(cmd); !ok {
		var pins []string
		for _, pin := range keep {
			pins = append(pins, pin.String())
		}
		return fmt.Errorf("the certificate of %s is not trusted, and no password was sent to it; if the fingerprint is correct, run the command again with --fingerprint %s",
			server, strings.Join(append(pins, c.Fingerprint.String()), ","))
	}
	fmt.Fprint(cmd.ErrOrStderr(), "Trust this certificate? Type yes to continue: ")
	line, err := readLine(cmd.InOrStdin())
	if err != nil {
		return fmt.Errorf("read the answer: %w", err)
	}
	if answer := strings.ToLower(strings.TrimSpace(line)); answer != "yes" && answer != "y" {
		return errors.New("cancelled; the certificate was not trusted, and nothing was changed")
	}
	return nil
}
