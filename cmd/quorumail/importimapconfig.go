package main

import (
	"cmp"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/internal/tlspin"
	"github.com/quorumail/quorumail/ops/moving/remote"
	"github.com/quorumail/quorumail/protocol/textfile"
)

// mailPorts are the standard ports of a protocol with and without implicit TLS.
type mailPorts struct{ tls, plain string }

var imapPorts, pop3Ports = mailPorts{"993", "143"}, mailPorts{"995", "110"}

func (p mailPorts) standard(security remote.Security) string {
	if security == "" || security == remote.TLS {
		return p.tls
	}
	return p.plain
}

// split parses HOST[:PORT].
func (p mailPorts) split(where string, security remote.Security) (host, port string, err error) {
	if host, port, err = net.SplitHostPort(where); err != nil {
		host, port = strings.Trim(where, "[]"), p.standard(security)
	}
	if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 || host == "" {
		return "", "", usageError{fmt.Errorf("invalid server %q: use HOST or HOST:PORT, such as mail.example.org:%s", where, p.tls)}
	}
	return host, port, nil
}

// imapConfig reads the flags that describe the source server, and settles whether its certificate
// is trusted. It reads no secrets.
func imapConfig(cmd *cobra.Command, where string) (c remote.Config, err error) {
	flags := cmd.Flags()
	security, _ := flags.GetString("security")
	host, port, err := imapPorts.split(where, remote.Security(security))
	if err != nil {
		return c, err
	}
	c = remote.Config{Address: net.JoinHostPort(host, port), Security: remote.Security(security)}
	switch c.Security {
	case remote.TLS, remote.STARTTLS, remote.None:
	case "":
		if c.Security = remote.TLS; port == imapPorts.plain {
			c.Security = remote.STARTTLS
		}
	default:
		return c, usageError{fmt.Errorf("--security %q: use \"tls\", \"starttls\" or \"none\"", security)}
	}
	c.Master, _ = flags.GetString("master-user")
	c.TokenFile, _ = flags.GetString("token-file")
	c.DryRun, _ = flags.GetBool("dry-run")
	if c.MaxWait, _ = flags.GetDuration("max-wait"); c.MaxWait <= 0 {
		return c, usageError{errors.New("--max-wait must be positive, such as 30m or 48h")}
	}
	trust, tokenRoots, err := sourceTrust(cmd, c.Security)
	if err != nil {
		return c, err
	}
	if c.Application, err = sourceApplication(cmd, tokenRoots); err != nil {
		return c, err
	}
	if c.POP3, err = sourcePOP3(cmd, host, port, c.Security); err != nil {
		return c, err
	}
	if trust, err = confirmSource(cmd, c, host, trust); err != nil {
		return c, err
	}
	if c.TLS = trust.Config(host); c.POP3 != nil {
		pop3Host, _, _ := net.SplitHostPort(c.POP3.Address) // sourcePOP3 has joined it
		c.POP3.TLS = trust.Config(pop3Host)
	}
	return c, nil
}

// sourceTrust reads --fingerprint and --ca. The token endpoint trusts the system's CAs as well.
func sourceTrust(cmd *cobra.Command, security remote.Security) (trust tlspin.Trust, tokenRoots *x509.CertPool, err error) {
	if pins, _ := cmd.Flags().GetString("fingerprint"); cmd.Flags().Changed("fingerprint") {
		if trust.Pins, err = tlspin.ParseList(pins); err != nil || len(trust.Pins) == 0 {
			return trust, nil, usageError{fmt.Errorf("--fingerprint: %w", cmp.Or(err, errors.New("the value is empty")))}
		}
		if security == remote.None {
			return trust, nil, usageError{errors.New("--fingerprint needs TLS; remove --security none")}
		}
	}
	ca, _ := cmd.Flags().GetString("ca")
	if ca == "" {
		return trust, nil, nil
	}
	raw, err := os.ReadFile(ca)
	if err != nil {
		return trust, nil, fmt.Errorf("read --ca: %w", err)
	}
	pem, err := textfile.Decode(raw)
	if err != nil {
		return trust, nil, fmt.Errorf("--ca %s: %w", ca, err)
	}
	if trust.Roots = x509.NewCertPool(); !trust.Roots.AppendCertsFromPEM(pem) {
		return trust, nil, fmt.Errorf("--ca %s: the file contains no PEM certificate (-----BEGIN CERTIFICATE-----)", ca)
	}
	if tokenRoots, err = x509.SystemCertPool(); err != nil {
		return trust, trust.Roots, nil
	}
	tokenRoots.AppendCertsFromPEM(pem)
	return trust, tokenRoots, nil
}

// confirmSource shows an untrusted certificate before any password is read, and returns the trust
// to use. Other connection errors are left to the import, which reports them for each account.
func confirmSource(cmd *cobra.Command, c remote.Config, host string, trust tlspin.Trust) (tlspin.Trust, error) {
	if c.Security == remote.None {
		return trust, nil
	}
	c.TLS = trust.Config(host)
	rejected, ok := errors.AsType[*tlspin.RejectedError](remote.CheckConnection(cmd.Context(), c))
	if !ok {
		return trust, nil
	}
	return offerPin(cmd, c.Address, trust, rejected)
}

// offerPin asks whether to trust a rejected certificate, unless another one is pinned.
func offerPin(cmd *cobra.Command, address string, trust tlspin.Trust, rejected *tlspin.RejectedError) (tlspin.Trust, error) {
	if errors.Is(rejected, tlspin.ErrNotPinned) {
		return trust, fmt.Errorf("%s: %w; no password was sent", address, rejected)
	}
	if err := confirmCertificate(cmd, address, rejected); err != nil {
		return trust, fmt.Errorf("%w (to trust a private CA, give its file with --ca)", err)
	}
	trust.Pins = []tlspin.Fingerprint{rejected.Certificate.Fingerprint}
	fmt.Fprintf(cmd.ErrOrStderr(), "To skip this question next time, add --fingerprint %s\n", trust.Pins[0])
	return trust, nil
}

// sourceApplication returns the application that logs in, without its secret, or nil.
func sourceApplication(cmd *cobra.Command, roots *x509.CertPool) (*remote.Application, error) {
	flags := cmd.Flags()
	a := &remote.Application{RootCAs: roots}
	a.ClientID, _ = flags.GetString("client-id")
	a.TokenURL, _ = flags.GetString("token-url")
	a.Scope, _ = flags.GetString("scope")
	tenant, _ := flags.GetString("tenant")
	switch {
	case a.ClientID == "":
		for _, flag := range []string{"tenant", "token-url", "scope", "client-secret-file"} {
			if flags.Changed(flag) {
				return nil, usageError{fmt.Errorf("--%s needs --client-id", flag)}
			}
		}
		return nil, nil
	case flags.Changed("token-file") || flags.Changed("master-user"):
		return nil, usageError{errors.New("--client-id cannot be combined with --token-file or --master-user")}
	case tenant == "" && a.TokenURL == "":
		return nil, usageError{errors.New("--client-id needs --tenant or --token-url")}
	}
	a.TokenURL = cmp.Or(a.TokenURL, remote.MicrosoftTokenURL(tenant))
	if err := remote.CheckTokenURL(a.TokenURL); err != nil {
		return nil, usageError{fmt.Errorf("--token-url: %w", err)}
	}
	return a, nil
}

// sourcePOP3 reads --pop3. It returns nil if POP3 is not used.
func sourcePOP3(cmd *cobra.Command, imapHost, imapPort string, security remote.Security) (*remote.POP3, error) {
	where, _ := cmd.Flags().GetString("pop3")
	switch strings.ToLower(where) {
	case "off":
		return nil, nil
	case "auto":
		// An unusual IMAP port may be a tunnel. The POP3 port of that host could then belong to
		// another server, which must not get the password.
		if into, _ := cmd.Flags().GetString("into"); into != "" || imapPort != imapPorts.standard(security) {
			return nil, nil
		}
		return &remote.POP3{Address: net.JoinHostPort(imapHost, pop3Ports.standard(security)), Security: security}, nil
	}
	host, port, err := pop3Ports.split(where, security)
	if err != nil {
		return nil, err
	}
	switch {
	case port == pop3Ports.tls:
		security = remote.TLS
	case port == pop3Ports.plain && security == remote.TLS:
		security = remote.STARTTLS
	}
	return &remote.POP3{Address: net.JoinHostPort(host, port), Security: security, Required: true}, nil
}
