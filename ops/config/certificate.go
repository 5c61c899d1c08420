package config

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"

	"github.com/quorumail/quorumail/protocol/textfile"
)

// errBinary is what Windows exports unless it is asked for Base64.
var errBinary = errors.New(`binary (DER, PFX or P12), but PEM is required: convert it with "openssl x509 -inform der" or "openssl pkcs12 -nodes"`)

// ReadKeyPair reads a certificate, with its chain, and its key from PEM files, whatever editor saved them.
func ReadKeyPair(cert, key string) (tls.Certificate, error) {
	certPEM, err := readPEM(cert)
	if err != nil {
		return tls.Certificate{}, err
	}
	keyPEM, err := readPEM(key)
	if err != nil {
		return tls.Certificate{}, err
	}
	return tls.X509KeyPair(certPEM, keyPEM)
}

func readPEM(path string) ([]byte, error) {
	raw, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	text, err := textfile.Decode(raw)
	switch {
	case err == nil:
		return text, nil
	case bytes.Contains(raw, []byte("-----BEGIN ")): // the letters beside the PEM blocks are of no interest
		return raw, nil
	case raw[0] == 0x30: // ASN.1's SEQUENCE
		return nil, fmt.Errorf("%s is %w", path, errBinary)
	}
	return nil, fmt.Errorf("%s: %w", path, err)
}

// ReadCertificates reads a file of certificates, in PEM or DER, and gives them in PEM. A key that is in the same file is left behind.
func ReadCertificates(path string) (string, error) {
	var out []byte
	if raw, err := os.ReadFile(path); err == nil {
		if c, err := x509.ParseCertificate(raw); err == nil {
			return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw})), nil
		}
	}
	text, err := readPEM(path)
	if err != nil {
		return "", err
	}
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == "CERTIFICATE" {
			out = append(out, pem.EncodeToMemory(block)...)
		}
	}
	if out == nil {
		return "", fmt.Errorf("%s contains no certificate", path)
	}
	return string(out), nil
}
