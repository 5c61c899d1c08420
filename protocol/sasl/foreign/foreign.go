package foreign

import (
	"crypto/md5"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/subtle"
	"encoding/base64"
	"encoding/hex"
	"hash"
	"strconv"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/lazy"
)

// Hash is a password's hash that can be checked.
type Hash struct {
	text    string
	matches matcher
}

type matcher func(password []byte) bool

// String is the hash with its scheme in braces before it, as Dovecot writes it.
func (h Hash) String() string { return h.text }

// Matches tells whether the hash is of these very bytes.
func (h Hash) Matches(password string) bool {
	return len(password) <= maxPasswordBytes && h.matches([]byte(password))
}

// Anybody who knows an address can make a node compute its hash, so none may take more than a second or two.
const (
	maxTextBytes     = 400
	maxPasswordBytes = 256 // the work of SHA-crypt grows with the length
	maxCryptRounds   = 700_000
	maxPBKDF2Rounds  = 2_000_000
	maxBcryptCost    = 14
	maxMemoryKiB     = 256 << 10
	maxArgon2KiB     = 1 << 20 // memory times passes
	maxArgon2Lanes   = 16
)

var (
	errDamaged = i18n.Errorf(nil, "password-hash.damaged", "the hash is truncated or malformed")

	schemePrefix = lazy.Regexp(`^\{([A-Za-z][A-Za-z0-9_.-]{2,23})\}`)
	barePrefix   = lazy.Regexp(`^(\$([1-7]|2[abxy]|g?y|apr1|sha1|md5|scrypt|[PH]|argon2(i|d|id)|pbkdf2(-sha\d+)?)|pbkdf2_sha\d+)\$`)
)

// LooksHashed tells whether a text begins as hashes do, be it of a kind that Parse refuses: it must not become somebody's password.
func LooksHashed(text string) bool {
	return schemePrefix().MatchString(text) || barePrefix().MatchString(text)
}

// Plain returns the password of "{PLAIN}password" and its like.
func Plain(text string) (password string, ok bool) {
	scheme, rest := split(text)
	return rest, scheme == "PLAIN" || scheme == "CLEAR" || scheme == "CLEARTEXT"
}

// split takes the scheme off, or tells it by how the hash begins.
func split(text string) (scheme, rest string) {
	switch m := schemePrefix().FindStringSubmatch(text); {
	case m != nil:
		return strings.ToUpper(m[1]), text[len(m[0]):]
	case strings.HasPrefix(text, "$argon2id$"):
		return "ARGON2ID", text
	case strings.HasPrefix(text, "$argon2"):
		return "ARGON2I", text
	}
	if m := barePBKDF2().FindStringSubmatch(text); m != nil {
		return strings.ToUpper(strings.ReplaceAll(m[1], "_", "-")), text
	}
	return "CRYPT", text
}

// Parse reads a hash, with or without its scheme.
func Parse(text string) (Hash, error) {
	scheme, rest := split(text)
	if len(rest) > maxTextBytes {
		return Hash{}, i18n.Errorf(nil, "password-hash.too-long", "the password hash is longer than %d bytes", maxTextBytes)
	}
	if suggested := DigestScheme(text); suggested != "" {
		return Hash{}, i18n.Errorf(nil, "password-hash.bare-digest",
			"the password looks like a hash without a scheme: put the scheme before it, probably {%s}, or {PLAIN} if it is the password itself", suggested)
	}
	matches, err := parse(scheme, rest)
	if err != nil {
		return Hash{}, i18n.Errorf(nil, "password-hash.invalid", "password hash {%s}: %w", scheme, err)
	}
	return Hash{"{" + scheme + "}" + rest, matches}, nil
}

func parse(scheme, text string) (matcher, error) {
	name, encoding, _ := strings.Cut(scheme, ".")
	switch name {
	case "CRYPT", "SHA512-CRYPT", "SHA256-CRYPT", "BLF-CRYPT", "MD5-CRYPT", "BCRYPT":
		return parseCrypt(text)
	case "ARGON2", "ARGON2I", "ARGON2ID":
		return parseArgon2(text)
	case "PBKDF2", "PBKDF2-SHA1":
		return parsePBKDF2(sha1.New, text)
	case "PBKDF2-SHA256":
		return parsePBKDF2(sha256.New, text)
	case "PBKDF2-SHA512":
		return parsePBKDF2(sha512.New, text)
	case "SCRAM-SHA-256":
		return parseSCRAM(text)
	case "SHA", "SHA1", "SSHA":
		return parseDigest(sha1.New, encoding, text)
	case "SHA256", "SSHA256":
		return parseDigest(sha256.New, encoding, text)
	case "SHA512", "SSHA512":
		return parseDigest(sha512.New, encoding, text)
	case "MD5", "SMD5", "LDAP-MD5", "PLAIN-MD5":
		if strings.HasPrefix(text, "$1$") { // Dovecot's MD5 is not OpenLDAP's
			return parseCrypt(text)
		}
		return parseDigest(md5.New, encoding, text)
	}
	return nil, i18n.Errorf(nil, "password-hash.unsupported", "this scheme is not supported")
}

// parseDigest reads the digest of password and salt, with the salt, if any, behind it.
func parseDigest(newHash func() hash.Hash, encoding, text string) (matcher, error) {
	size := newHash().Size()
	raw, err := hex.DecodeString(text)
	if encoding != "HEX" && (err != nil || len(raw) != size) {
		raw, err = base64.StdEncoding.DecodeString(text)
	}
	if err != nil || len(raw) < size {
		return nil, errDamaged
	}
	return func(password []byte) bool {
		h := newHash()
		h.Write(password)
		h.Write(raw[size:])
		return equal(h.Sum(nil), raw[:size])
	}, nil
}

// cost reads a number between 1 and most.
func cost(what, digits string, most int) (int, error) {
	n, err := strconv.Atoi(digits)
	if err != nil || n < 1 {
		return 0, errDamaged
	}
	if n > most {
		return 0, i18n.Errorf(nil, "password-hash.too-expensive", "the hash is too expensive to verify: %s %d, the limit is %d", what, n, most)
	}
	return n, nil
}

func equal(a, b []byte) bool { return subtle.ConstantTimeCompare(a, b) == 1 }
