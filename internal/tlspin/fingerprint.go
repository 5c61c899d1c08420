package tlspin

import (
	"crypto/sha1"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"fmt"
	"strings"
	"unicode"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/lazy"
)

// Fingerprint is the SHA-256 hash of a certificate in DER form.
type Fingerprint [sha256.Size]byte

// Of returns the fingerprint of a certificate.
func Of(c *x509.Certificate) Fingerprint { return sha256.Sum256(c.Raw) }

// String returns the fingerprint as openssl prints it: upper-case pairs separated by colons.
func (f Fingerprint) String() string {
	return strings.ReplaceAll(fmt.Sprintf("% X", f[:]), " ", ":")
}

// label matches what openssl, certutil and GnuTLS print before the digits.
var label = lazy.Regexp(`^(certhash\(sha256\)|sha2?(256|1)(fingerprint)?|fingerprint)[=:]*`)

// Parse reads a fingerprint of 64 hexadecimal digits in any letter case. Colons, hyphens and spaces
// are ignored, and so is a label such as "sha256 Fingerprint=" or "SHA256:".
func Parse(text string) (f Fingerprint, err error) {
	digits := strings.Map(func(r rune) rune {
		// Text copied from Windows' certificate dialog begins with an invisible format character.
		if r == '-' || unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) {
			return -1
		}
		return unicode.ToLower(r)
	}, text)
	raw, err := hex.DecodeString(strings.ReplaceAll(label().ReplaceAllString(digits, ""), ":", ""))
	switch {
	case err == nil && len(raw) == sha256.Size:
		return Fingerprint(raw), nil
	case err == nil && len(raw) == sha1.Size:
		return f, i18n.Errorf(nil, "tlspin.sha1",
			"%q is a SHA-1 fingerprint: use the SHA-256 one (openssl x509 -noout -fingerprint -sha256 -in FILE)", text)
	}
	return f, i18n.Errorf(nil, "tlspin.invalid", "%.200q is not a SHA-256 fingerprint of 64 hexadecimal digits", text)
}

// ParseList reads fingerprints separated by commas, semicolons or line breaks.
func ParseList(text string) (list []Fingerprint, err error) {
	for item := range strings.FieldsFuncSeq(text, func(r rune) bool { return strings.ContainsRune(",;\r\n", r) }) {
		if strings.TrimSpace(item) == "" {
			continue
		}
		f, err := Parse(item)
		if err != nil {
			return nil, err
		}
		list = append(list, f)
	}
	return list, nil
}
