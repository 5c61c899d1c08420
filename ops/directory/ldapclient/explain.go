package ldapclient

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"strings"

	"github.com/go-ldap/ldap/v3"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/tlspin"
)

// The texts here stay the same while the trouble does: they name no local port and no time. A sync stores its outcome whenever that changes.
var (
	errSlow   = i18n.Errorf(nil, "ldap.timeout", "the LDAP server did not respond in time")
	errBroken = i18n.Errorf(nil, "ldap.connection-lost", "the connection to the LDAP server was lost")
	errCut    = errors.New("the server returned incomplete results")
)

// result is the server's answer in an error of the library; nil: it gave none.
func result(err error) *ldap.Error {
	if e, ok := errors.AsType[*ldap.Error](err); ok && e.ResultCode < ldap.ErrorNetwork {
		return e
	}
	return nil
}

// explain puts the outcome of a request into an administrator's words.
func explain(err error) error {
	if err == nil {
		return nil
	}
	e := result(err)
	if e == nil {
		return errBroken
	}
	code := fmt.Sprintf("code %d, %s", e.ResultCode, strings.ToLower(ldap.LDAPResultCodeMap[e.ResultCode]))
	switch e.ResultCode {
	case ldap.LDAPResultStrongAuthRequired, ldap.LDAPResultConfidentialityRequired:
		return i18n.Errorf(nil, "ldap.tls-required",
			"the server requires TLS for passwords: use ldaps://, or set tls to starttls (%s)", code)
	case ldap.LDAPResultSizeLimitExceeded, ldap.LDAPResultTimeLimitExceeded, ldap.LDAPResultAdminLimitExceeded:
		return fmt.Errorf("%w (%s)", errCut, code)
	case ldap.LDAPResultInvalidCredentials:
		return fmt.Errorf("%s (%s)", refusal(e), code)
	case ldap.LDAPResultNoSuchObject, ldap.LDAPResultReferral:
		return i18n.Errorf(nil, "ldap.no-entry", "the entry does not exist, or the service account may not read it (%s)", code)
	}
	return i18n.Errorf(nil, "ldap.server-error", "the LDAP server returned %.200q (%s)", fmt.Sprint(e.Err), code)
}

func explainDial(err error) error {
	if e, ok := errors.AsType[*net.DNSError](err); ok {
		return i18n.Errorf(nil, "ldap.dns", "cannot resolve the LDAP server name %s", e.Name)
	}
	if e, ok := errors.AsType[*net.OpError](err); ok && !e.Timeout() {
		return i18n.Errorf(nil, "ldap.connect", "cannot connect to the LDAP server: %w", cmp.Or(errors.Unwrap(e.Err), e.Err))
	}
	return errSlow
}

// explain says why a handshake failed and, for a rejected certificate, how to trust it.
func (h *handshake) explain(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, context.DeadlineExceeded):
		return errSlow
	case result(err) != nil:
		return i18n.Errorf(nil, "ldap.no-starttls",
			"the server does not offer StartTLS: use ldaps://, or set tls to none: %w", explain(err))
	case h.presented == nil || h.presented.Rejected == nil:
		return i18n.Errorf(nil, "ldap.handshake",
			"the TLS handshake failed: check that the port matches ldap:// or ldaps://, and that the server has a certificate and supports TLS 1.2")
	case errors.Is(h.presented.Rejected, tlspin.ErrNotPinned):
		return i18n.Errorf(nil, "ldap.certificate-changed",
			"the server's certificate does not match the pinned fingerprint: if it was replaced, verify the new one and pin it with \"quorumail directory set --fingerprint %s\"",
			h.presented.Fingerprint.String())
	}
	return i18n.Errorf(nil, "ldap.pin-instead", "%w (to trust this certificate itself, verify it and use --fingerprint %s)",
		h.presented.Rejected, h.presented.Fingerprint.String())
}

// stableReason words the reason for rejecting a certificate without the current time.
func stableReason(err error) error {
	if errors.Is(err, tlspin.ErrNotPinned) {
		return err
	}
	if _, unknown := errors.AsType[x509.UnknownAuthorityError](err); unknown {
		return i18n.Errorf(nil, "ldap.unknown-ca", "the server's certificate is signed by an unknown CA: set ca to that CA's certificate")
	}
	why, _, _ := strings.Cut(strings.TrimPrefix(err.Error(), "x509: "), ": current time")
	return i18n.Errorf(nil, "ldap.bad-certificate", "the LDAP server's certificate was rejected: %s", why)
}

// refusal is why a bind was refused; "" if the error is not about the person.
func refusal(e *ldap.Error) Verdict {
	said := strings.ToLower(fmt.Sprint(e.Err))
	switch e.ResultCode {
	case ldap.LDAPResultInvalidCredentials:
		_, data, _ := strings.Cut(said, ", data ") // Active Directory's own code
		switch data, _, _ = strings.Cut(data, ","); data {
		case "530", "531":
			return Restricted
		case "532", "773":
			return Expired
		case "533", "701":
			return Disabled
		case "775":
			return LockedOut
		}
		return Wrong
	case ldap.LDAPResultConstraintViolation: // 389 Directory Server, after too many failures
		return LockedOut
	case ldap.LDAPResultUnwillingToPerform, ldap.LDAPResultInappropriateAuthentication, ldap.LDAPResultInsufficientAccessRights, ldap.LDAPResultNoSuchObject:
		return Restricted
	}
	return ""
}
