package foreign

import (
	"encoding/base64"
	"encoding/hex"
	"strings"

	"github.com/quorumail/quorumail/internal/lazy"
)

// digestSchemes names the unsalted schemes by the size of their digests in bytes.
var digestSchemes = map[int]string{16: "PLAIN-MD5", 20: "SHA1", 32: "SHA256", 64: "SHA512"}

// DigestScheme returns the scheme whose digests have the size of text, which is hexadecimal or
// padded Base64, or "" if there is none. The scheme is only a suggestion: another algorithm has
// digests of the same size, and so does a generated password.
func DigestScheme(text string) string {
	raw, err := hex.DecodeString(text)
	if err != nil {
		if raw, err = base64.StdEncoding.Strict().DecodeString(text); err != nil {
			return ""
		}
	}
	return digestSchemes[len(raw)]
}

// opaqueForm matches the notations of hashes and encrypted passwords that Parse does not read.
var opaqueForm = lazy.Regexp(`^(?:` + strings.Join([]string{
	`\$[\w-]{1,24}[$,]\S{20,}`,                            // modular crypt format, as in $S$ and $NT$
	`\{[\w.:-]{1,40}\}\S{16,}`,                            // a scheme in braces
	`[A-Za-z][\w-]{1,15}:[[:xdigit:]:$]{16,}`,             // Kerio Connect: D3S:, DES:, SHA:
	`(?i:md5|sha|pbkdf|b?s?crypt|argon)[\w-]*[$:]\S{20,}`, // Django, Werkzeug
	`(?:\*|0[xX]|md5)?[[:xdigit:]]{32,}(?:[:$]\S+)?`,      // MySQL, SQL Server, PostgreSQL, hash:salt
	`\S{1,32}[:$][[:xdigit:]]{32,}`,                       // salt:hash
	`SCRAM-SHA-\d+\$\d+:\S{20,}`,                          // PostgreSQL, RFC 5803
	`_[./A-Za-z0-9]{2}\.\.[./A-Za-z0-9]{15}`,              // BSDi's extended crypt(3)
	`AQAAAA[\w+/]{40,}=*`,                                 // ASP.NET Identity
	`[A-Za-z0-9+/]{38,}={1,2}`,                            // a salted digest in Base64
}, "|") + `)$`)

// LooksOpaque reports whether text looks like a hash or an encrypted password in a notation that
// Parse does not read. Such a text must not become a password either.
func LooksOpaque(text string) bool { return opaqueForm().MatchString(text) }

// Unwrap returns the hash in a Base64 value of LDIF, or else text itself.
func Unwrap(text string) string {
	if raw, err := base64.StdEncoding.DecodeString(text); err == nil && len(raw) > 20 && LooksHashed(string(raw)) {
		return string(raw)
	}
	return text
}
