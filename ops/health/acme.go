package health

import (
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
)

// OrderFails reports that the ACME server issues no certificate.
func OrderFails(cause string) Finding {
	return NewFinding(Warning, "certificate.order", "",
		i18n.New("health.acme-order", "the ACME server did not issue a new certificate: %s", i18n.Recognize(cause)),
		i18n.New("health.acme-order-remedy", "fix the cause, then run `quorumail certificate retry`"))
}

// NotRevoked reports a pending revocation. Without a cause, it is waiting for the new certificate.
func NotRevoked(serial, cause string) Finding {
	why := i18n.Recognize(cause)
	if cause == "" {
		why = i18n.New("health.acme-still-in-use", "it stays in use until a new certificate is issued")
	}
	return NewFinding(Warning, "certificate.revoke", "",
		i18n.New("health.acme-not-revoked", "the certificate %s, whose key may be compromised, is not revoked yet: %s", serial, why),
		i18n.New("health.acme-not-revoked-remedy", "check `quorumail certificate`, fix the cause, then run `quorumail certificate retry`"))
}

// NameNotValidated reports a required name that the ACME server cannot validate. certified says
// whether the current certificate covers the name.
func NameNotValidated(name, cause string, certified bool) Finding {
	state := i18n.New("health.acme-name-missing", "the certificate does not cover it")
	if certified {
		state = i18n.New("health.acme-name-delays", "renewal is delayed and will eventually omit this name")
	}
	return NewFinding(Warning, "certificate.name", name,
		i18n.New("health.acme-name", "the ACME server cannot validate %s, so %s: %s", name, state, i18n.Recognize(cause)), validationRemedy())
}

// NamesLeftOut reports optional names that the certificate lacks, with the cause for the first.
// It returns nothing if there are no names.
func NamesLeftOut(names []string, cause string) []Finding {
	if len(names) == 0 {
		return nil
	}
	list := strings.Join(names[:min(len(names), 3)], ", ")
	if len(names) > 3 {
		list += ", …"
	}
	return []Finding{NewFinding(Advice, "certificate.names", "",
		i18n.New("health.acme-names-omitted", "the certificate omits %s (%s); first error: %s",
			i18n.Plural("health.optional-names", len(names), "%d optional name", "%d optional names"), list, i18n.Recognize(cause)),
		validationRemedy())}
}

func validationRemedy() i18n.Message {
	return i18n.New("health.acme-name-remedy", "point the name at the nodes (`quorumail dns check DOMAIN`), open port 443 or 80, and run `quorumail certificate retry`; or omit the name with `quorumail set tls.acme_skip NAMES`")
}

// RenewedByACME returns the remedy for an ACME certificate that is about to expire.
func RenewedByACME() Text {
	return NewText(i18n.New("health.acme-expires-remedy", "`quorumail certificate` shows why it was not renewed"))
}

// PolicyUnmet reports a node that fails the cluster's own MTA-STS policy.
func PolicyUnmet(node, hostname string) Finding {
	return NewFinding(Warning, "certificate.mta-sts", node,
		i18n.New("health.mta-sts-unmet", "mta_sts.mode is enforce, but %s has no publicly trusted certificate for %s, so senders that honor the policy cannot deliver to it", node, hostname),
		i18n.New("health.mta-sts-unmet-remedy", "obtain a certificate (`quorumail certificate`), or run `quorumail set mta_sts.mode testing`"))
}

// RenewedByUpload is the remedy for an uploaded certificate that is about to expire.
func RenewedByUpload() Text {
	return NewText(i18n.New("health.certificate-upload-remedy", "upload a renewed certificate in the admin UI, or with `quorumail certificate upload FILE...`"))
}
