package sasl

import (
	"unicode/utf8"

	"golang.org/x/text/secure/precis"

	"github.com/quorumail/quorumail/internal/i18n"
)

// MaxPasswordBytes bounds a password, before and after preparation.
const MaxPasswordBytes = 1024

// Prepare brings a password into the form that is hashed, so that it is the same from every keyboard: RFC 8265 §4 OpaqueString, which maps
// spaces to the ASCII one and composes (NFC), and refuses control characters and the empty string. Errors wrap [ErrPassword].
func Prepare(password string) (string, error) {
	if len(password) > MaxPasswordBytes {
		return "", i18n.Errorf(ErrPassword, "sasl.password-too-long", "the password is longer than %d bytes", MaxPasswordBytes)
	}
	p, err := precis.OpaqueString.String(password)
	if err != nil || !utf8.ValidString(password) {
		// The library's error may quote what it refuses; a password must not get into a log.
		return "", i18n.Errorf(ErrPassword, "sasl.password-characters", "the password is empty or contains characters that are not allowed")
	}
	if len(p) > MaxPasswordBytes {
		return "", i18n.Errorf(ErrPassword, "sasl.password-too-long", "the password is longer than %d bytes", MaxPasswordBytes)
	}
	return p, nil
}
