package main

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
)

func certificateCommand() *cobra.Command {
	c := withJSON(&cobra.Command{Use: "certificate", Short: "Show the TLS certificate, or manage it with ACME (Let's Encrypt)", Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return query(cmd, "certificate.show", admin.Empty{}, showClientCertificate)
		}})
	renew := withOrderWait(&cobra.Command{Use: "renew", Short: "Order a new certificate now, even if renewal is not due", Args: cobra.NoArgs,
		Long: `Order a new certificate now, even if renewal is not due.

Let's Encrypt issues at most five certificates a week for the same names. To
repeat a failed order, use "quorumail certificate retry".`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return orderCertificate(cmd, "certificate.renew", admin.Empty{})
		}})
	retry := withOrderWait(&cobra.Command{Use: "retry", Short: "Retry failed validations and orders now", Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return orderCertificate(cmd, "certificate.retry", admin.Empty{})
		}})
	c.AddCommand(certificateOnCommand(), renew, retry, newCertificateKeyCommand(), certificateOffCommand(), certificateUploadCommand(), certificateRemoveUploadCommand())
	return c
}

func newCertificateKeyCommand() *cobra.Command {
	c := withYes(withOrderWait(&cobra.Command{Use: "new-key", Short: "Generate a new key for future certificates", Args: cobra.NoArgs,
		Long: `Generate a new key for future certificates and print its TLSA record. The key is
used by the first order after two days, or immediately by "renew".

If the current key is compromised, use --revoke to replace the certificate now
and then revoke it.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			keyType, _ := cmd.Flags().GetString("key-type")
			if revoke, _ := cmd.Flags().GetBool("revoke"); !revoke {
				return query(cmd, "certificate.new-key", admin.ACMEKeyRequest{KeyType: keyType}, showClientCertificate)
			}
			if err := confirm(cmd, "This replaces the certificate now and then revokes it. Every node and front end gets the new key, and you must update any TLSA records that you maintain manually"); err != nil {
				return err
			}
			return orderCertificate(cmd, "certificate.new-key", admin.ACMEKeyRequest{KeyType: keyType, Revoke: true})
		}}))
	c.Flags().Bool("revoke", false, "replace the certificate now and revoke the old one")
	c.Flags().String("key-type", "", "key type: ecdsa or rsa (default: the current type)")
	return c
}

func certificateOffCommand() *cobra.Command {
	c := withYes(withJSON(&cobra.Command{Use: "off", Short: "Turn off ACME renewal; the certificate stays in use until it expires", Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			discard, _ := cmd.Flags().GetBool("discard")
			if discard {
				if err := confirm(cmd, "This deletes the certificate, its key and the ACME account. Browsers that have seen the certificate will reject the cluster's self-signed one"); err != nil {
					return err
				}
			}
			return query(cmd, "certificate.off", admin.ACMEOffRequest{Discard: discard}, showClientCertificate)
		}}))
	c.Flags().Bool("discard", false, "also delete the certificate, its key and the ACME account now")
	return c
}

func withOrderWait(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().Duration("wait", 10*time.Minute, "how long to wait for the order, which continues in the background; 0 does not wait")
	return withJSON(cmd)
}

// orderCertificate fails unless it ends with a certificate that has every needed name.
func orderCertificate(cmd *cobra.Command, method string, req any) error {
	wait, _ := cmd.Flags().GetDuration("wait")
	if wait < 0 {
		return usageError{fmt.Errorf("--wait %s: the duration must not be negative", wait)}
	}
	c, err := call[admin.ClientCertificate](cmd, method, req)
	if err == nil && wait > 0 {
		c, err = followOrder(cmd, c, time.Now().Add(wait))
	}
	if err != nil {
		return err
	}
	if err := showClientCertificate(cmd, c); err != nil || wait == 0 {
		return err
	}
	failed := slices.IndexFunc(c.Names, func(n admin.CertifiedName) bool { return n.Needed && n.Trouble != "" })
	switch {
	case c.Working:
		return store.Errorf(store.ErrUnavailable, "the order has not finished and continues in the background; check it with \"quorumail certificate\"")
	case c.Error != "":
		return fmt.Errorf("failed to obtain a new certificate: %s", c.Error)
	case c.Revoking.Serial != "":
		return fmt.Errorf("the certificate %s is not revoked yet: %s", c.Revoking.Serial, revocationState(c.Revoking))
	case failed >= 0:
		return fmt.Errorf("%s cannot be validated: it must resolve to the nodes, with port 443 or 80 reachable; then run: quorumail certificate retry", c.Names[failed].Name)
	case c.Issued.Serial == "":
		return errors.New("no certificate was issued because no name could be validated")
	}
	return nil
}

// followOrder outlasts a restart of the node that it asks.
func followOrder(cmd *cobra.Command, c admin.ClientCertificate, until time.Time) (admin.ClientCertificate, error) {
	if c.Working {
		fmt.Fprintf(cmd.ErrOrStderr(), "ordering a certificate from %s\n", c.Server.Directory)
	}
	for c.Working && time.Now().Before(until) {
		select {
		case <-cmd.Context().Done():
			return c, nil
		case <-time.After(250 * time.Millisecond):
		}
		if next, err := call[admin.ClientCertificate](cmd, "certificate.show", admin.Empty{}); err == nil {
			c = next
		} else if exitCode(err) != exitTryAgain {
			return c, err
		}
	}
	return c, nil
}

func showClientCertificate(cmd *cobra.Command, c admin.ClientCertificate) error {
	if err := showFields(cmd, c, certificateFacts(c)); err != nil || wantsJSON(cmd) || len(c.Names) == 0 {
		return err
	}
	var rows [][]string
	var causes []string
	for _, n := range c.Names {
		state, need := "missing", "optional"
		if n.Certified {
			state = "certified"
		}
		if n.Needed {
			need = "required"
		}
		rows = append(rows, []string{n.Name, need, state, cmp.Or(n.Challenge, "-"), minute(n.NextTry)})
		if n.Trouble != "" {
			causes = append(causes, n.Name+": "+n.Trouble)
		}
	}
	say(cmd, "")
	if err := show(cmd, c, "NAME REQUIREMENT STATE CHALLENGE RETRY", rows); err != nil || len(causes) == 0 {
		return err
	}
	say(cmd, "\n%s", strings.Join(causes, "\n"))
	return nil
}

func certificateFacts(c admin.ClientCertificate) [][]string {
	origins := map[string]string{"files": "the configured certificate files (these take precedence over ACME)", "uploaded": "the uploaded certificate (it takes precedence over ACME)",
		"acme": "the ACME certificate", "cluster": "a certificate from the cluster's own CA"}
	facts := [][]string{{"this node uses", origins[c.Origin]}, {"valid until", minute(c.Until)}}
	if c.On {
		facts = append(facts, []string{"ACME", c.Server.Directory}, []string{"account", c.Account})
	} else {
		facts = append(facts, []string{"ACME", "off; to turn it on: quorumail certificate on"})
	}
	if c.Issued.Serial != "" {
		facts = append(facts, []string{"issued by", c.Issued.Issuer}, []string{"serial", c.Issued.Serial}, []string{"renewal", minute(c.Issued.Renews)})
	}
	for i, value := range c.TLSA {
		facts = append(facts, []string{[]string{"key (TLSA)", "next key (TLSA)"}[min(i, 1)], value})
	}
	if c.Revoking.Serial != "" {
		facts = append(facts, []string{"pending revocation", c.Revoking.Serial + ": " + revocationState(c.Revoking)})
	}
	if c.Working {
		facts = append(facts, []string{"order", "in progress"})
	}
	if c.Error != "" {
		facts = append(facts, []string{"order", "failed: " + c.Error}, []string{"next attempt", minute(c.NextTry)})
	}
	return facts
}

func revocationState(r admin.Revocation) string {
	if r.Shown {
		return "it stays in use until a new one is issued"
	}
	return cmp.Or(r.Error, "in progress")
}

func minute(t time.Time) string {
	if t.IsZero() {
		return "-"
	}
	return t.Local().Format("2006-01-02 15:04")
}
