package admin

import "time"

// CertificateUpload is a certificate for all nodes and front ends (method "certificate.upload").
type CertificateUpload struct {
	// Files hold the certificate, its chain and its private key, in any order. They are in PEM
	// format; a certificate may also be in DER format.
	Files [][]byte `json:"files"`
	Force bool     `json:"force,omitempty"` // even if it lacks a required name or is not from a public CA
}

// CertificateCoverage says which names have a certificate (method "certificate.coverage").
type CertificateCoverage struct {
	Names    []CoveredName        `json:"names"`
	Uploaded *UploadedCertificate `json:"uploaded,omitempty"`
}

// CoveredName is a name under which clients or other servers reach the cluster.
type CoveredName struct {
	Name    string `json:"name"`
	Needed  bool   `json:"needed"`  // as in CertifiedName
	Covered bool   `json:"covered"` // by a certificate that is not from the cluster CA
}

// UploadedCertificate describes the certificate that was uploaded last.
type UploadedCertificate struct {
	Issuer string    `json:"issuer"`
	Names  []string  `json:"names"`
	Until  time.Time `json:"until"`
	From   time.Time `json:"from,omitzero"` // set while it waits for its TLSA record to be published
}
