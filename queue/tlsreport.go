package queue

import (
	"crypto/x509"
	"errors"
	"fmt"
	"slices"

	"github.com/quorumail/quorumail/protocol/tlsrpt"
	"github.com/quorumail/quorumail/queue/remote"
	"github.com/quorumail/quorumail/queue/route/dns"
	"github.com/quorumail/quorumail/queue/route/tlspolicy"
)

// observe has a host's sessions reported under a policy (RFC 8460 §4.3). test judges a handshake that succeeded, by a policy that is not enforced; nil: none.
func (p *Protection) observe(h *remote.Host, policy tlsrpt.Policy, test func(host string, chain []*x509.Certificate) error) {
	if p.Observe == nil {
		return
	}
	name := h.Name
	h.Observe = func(shake remote.Handshake) {
		if shake.State != nil && test != nil {
			shake.Err = test(name, shake.State.PeerCertificates)
		}
		s := tlsrpt.Session{Policy: policy}
		if shake.State == nil || shake.Err != nil {
			s.Failure = tlsrpt.Failure{Type: tlsFailureType(shake.Err), SendingIP: shake.Local.String(), Host: name, ReceivingIP: shake.Remote.String()}
		}
		p.Observe(s)
	}
}

func tlsFailureType(err error) string {
	var invalid x509.CertificateInvalidError
	switch {
	case err == nil:
		return tlsrpt.NoSTARTTLS
	case errors.As(err, &x509.HostnameError{}):
		return tlsrpt.HostMismatch
	case errors.As(err, &x509.UnknownAuthorityError{}):
		return tlsrpt.NotTrusted
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		return tlsrpt.Expired
	}
	return tlsrpt.ValidationFailure
}

// tlsaPolicy: RFC 8460 §4.5.
func tlsaPolicy(domain, host string, records []dns.TLSA) tlsrpt.Policy {
	policy := tlsrpt.Policy{Type: "tlsa", Domain: domain, Hosts: []string{host}}
	for _, r := range records {
		policy.Text = append(policy.Text, fmt.Sprintf("%d %d %d %X", r.Usage, r.Selector, r.Matching, r.Data))
	}
	slices.Sort(policy.Text) // name servers shuffle them
	return policy
}

// observeSTS has the hosts that DANE does not decide about reported under a domain's MTA-STS policy. A domain that only tests its policy wants to
// hear what would have failed (RFC 8461 §5).
func (p *Protection) observeSTS(domain string, sts tlspolicy.STSPolicy, hosts []remote.Host) {
	if p.Observe == nil || sts.Mode != tlspolicy.STSEnforce && sts.Mode != tlspolicy.STSTesting {
		return
	}
	policy := tlsrpt.Policy{Type: "sts", Domain: domain, Hosts: sts.MX, Text: []string{"version: STSv1", "mode: " + string(sts.Mode)}}
	for _, pattern := range sts.MX {
		policy.Text = append(policy.Text, "mx: "+pattern)
	}
	policy.Text = append(policy.Text, fmt.Sprintf("max_age: %.0f", sts.MaxAge.Seconds()))
	for i, h := range hosts {
		switch {
		case sts.Mode == tlspolicy.STSEnforce && !sts.Match(h.Name): // it will not be spoken to
			p.Observe(tlsrpt.Session{Policy: policy, Failure: tlsrpt.Failure{Type: tlsrpt.ValidationFailure, Host: h.Name}})
		case h.VerifyPeer != nil:
		case sts.Mode == tlspolicy.STSEnforce:
			p.observe(&hosts[i], policy, nil)
		default:
			p.observe(&hosts[i], policy, func(host string, chain []*x509.Certificate) error { return p.testSTS(sts, host, chain) })
		}
	}
}

func (p *Protection) testSTS(sts tlspolicy.STSPolicy, host string, chain []*x509.Certificate) error {
	if !sts.Match(host) || len(chain) == 0 {
		return errors.New("the MTA-STS policy does not list the host")
	}
	options := x509.VerifyOptions{DNSName: host, Intermediates: x509.NewCertPool(), CurrentTime: p.now()}
	for _, c := range chain[1:] {
		options.Intermediates.AddCert(c)
	}
	_, err := chain[0].Verify(options)
	return err
}
