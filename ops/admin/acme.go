package admin

import "time"

// ACMEServer says who issues the cluster's certificate, and how it is asked (method "certificate.terms").
type ACMEServer struct {
	Directory  string   `json:"directory"`            // its URL
	Roots      string   `json:"roots,omitempty"`      // PEM, by which the server is known; empty: the system's
	Contact    string   `json:"contact,omitempty"`    // a mail address
	Profile    string   `json:"profile,omitempty"`    // of certificates; empty: the server's default
	Challenges []string `json:"challenges,omitempty"` // of dns-01, tls-alpn-01 and http-01, in the order to try; empty: all
}

// ACMETerms is what an ACME server asks of those who want an account.
type ACMETerms struct {
	URL          string `json:"url,omitempty"`
	NeedsBinding bool   `json:"needs_binding"` // to an account that they have there already
}

// ACMERequest turns certificates by ACME on, or changes how they are had (method "certificate.on").
type ACMERequest struct {
	ACMEServer
	AgreeToTerms bool   `json:"agree_to_terms"`
	BindingID    string `json:"binding_id,omitempty"`  // external account binding: used once, and not kept
	BindingKey   string `json:"binding_key,omitempty"` // in Base64
	KeyType      string `json:"key_type,omitempty"`    // of the first key: ecdsa (the default) or rsa
}

// ACMEKeyRequest makes the key of later certificates (method "certificate.new-key").
type ACMEKeyRequest struct {
	KeyType string `json:"key_type,omitempty"` // ecdsa or rsa; empty: as before
	Revoke  bool   `json:"revoke,omitempty"`   // others may have the present key: the certificate is replaced now, and then revoked
}

// ACMEOffRequest ends the renewals (method "certificate.off").
type ACMEOffRequest struct {
	Discard bool `json:"discard,omitempty"` // the certificate, its key and the account, too
}

// ClientCertificate is the certificate that clients and other mail servers see (method "certificate.show", and the answer of its family).
type ClientCertificate struct {
	Origin string    `json:"origin"`         // at the node that answers: files, uploaded, acme or cluster
	Until  time.Time `json:"until,omitzero"` // there

	On      bool              `json:"on"`
	Server  ACMEServer        `json:"server,omitzero"`
	Account string            `json:"account,omitempty"` // its URL, which a CAA record can name
	Issued  IssuedCertificate `json:"issued,omitzero"`
	TLSA    []string          `json:"tlsa,omitempty"` // of the key, and of the next one
	Names   []CertifiedName   `json:"names,omitempty"`

	Revoking Revocation `json:"revoking,omitzero"`

	Working bool      `json:"working"`                      // an order or a revocation is under way, or about to be
	Error   string    `json:"error,omitempty" admin:"text"` // why the last one failed as a whole
	NextTry time.Time `json:"next_try,omitzero"`            // after that
}

// IssuedCertificate is the newest that an ACME server gave.
type IssuedCertificate struct {
	Issuer string    `json:"issuer"`
	Serial string    `json:"serial"` // in hex
	Until  time.Time `json:"until"`
	Renews time.Time `json:"renews,omitzero"`
}

// Revocation is of a certificate whose key others may have, until the server has revoked it.
type Revocation struct {
	Serial string `json:"serial"`                       // in hex
	Shown  bool   `json:"shown"`                        // it waits for the certificate that replaces this one
	Error  string `json:"error,omitempty" admin:"text"` // why the last try failed
}

// CertifiedName is a name that the certificate should have.
type CertifiedName struct {
	Name      string    `json:"name"`
	Needed    bool      `json:"needed"` // mail or clients depend on it; the others are a convenience
	Certified bool      `json:"certified"`
	Challenge string    `json:"challenge,omitempty"`            // by which it was validated last
	Trouble   string    `json:"trouble,omitempty" admin:"text"` // why it cannot be validated
	NextTry   time.Time `json:"next_try,omitzero"`
}
