package foreign

import (
	"cmp"
	"crypto/sha256"
	"crypto/sha512"
	"hash"
	"strconv"

	"github.com/go-crypt/x/crypt"
	"github.com/go-crypt/x/yescrypt"
	"golang.org/x/crypto/bcrypt"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/lazy"
)

// The notations of crypt(5).
var (
	md5Form      = lazy.Regexp(`^\$1\$([!-#%-~]{0,8})\$([./\w]{22})$`)
	sha256Form   = lazy.Regexp(`^\$5\$(?:rounds=(\d+)\$)?([!-#%-~]{0,16})\$([./\w]{43})$`)
	sha512Form   = lazy.Regexp(`^\$6\$(?:rounds=(\d+)\$)?([!-#%-~]{0,16})\$([./\w]{86})$`)
	bcryptForm   = lazy.Regexp(`^\$2[aby]\$(0[4-9]|[1-3]\d)\$[./\w]{53}$`)
	yescryptForm = lazy.Regexp(`^\$y\$(j[7-9A-F][./0-9A-T])\$[./\w]+\$[./\w]{43}$`)
)

func parseCrypt(text string) (matcher, error) {
	if m := sha512Form().FindStringSubmatch(text); m != nil {
		return shaCrypt(sha512.New, m[1], m[2], m[3])
	}
	if m := sha256Form().FindStringSubmatch(text); m != nil {
		return shaCrypt(sha256.New, m[1], m[2], m[3])
	}
	if m := bcryptForm().FindStringSubmatch(text); m != nil {
		_, err := cost("cost", m[1], maxBcryptCost)
		return func(password []byte) bool { return bcrypt.CompareHashAndPassword([]byte(text), password) == nil }, err
	}
	if m := md5Form().FindStringSubmatch(text); m != nil {
		return func(password []byte) bool { return equal(crypt.KeyMD5Crypt(password, []byte(m[1])), []byte(m[2])) }, nil
	}
	if m := yescryptForm().FindStringSubmatch(text); m != nil {
		return yesCrypt(m[1], text)
	}
	return nil, i18n.Errorf(nil, "password-hash.unknown-crypt", "the hash is truncated, or is not of type $1$, $2y$, $5$, $6$ or $y$")
}

func shaCrypt(newHash func() hash.Hash, rounds, salt, want string) (matcher, error) {
	n, err := cost("rounds", cmp.Or(rounds, "5000"), maxCryptRounds)
	return func(password []byte) bool {
		return equal(crypt.KeySHACrypt(newHash, password, []byte(salt), n), []byte(want))
	}, err
}

func yesCrypt(setting, text string) (matcher, error) {
	_, logN, r, err := yescrypt.DecodeSetting([]byte(setting))
	if err != nil {
		return nil, errDamaged
	}
	_, err = cost("KiB of memory", strconv.Itoa(r<<logN/8), maxMemoryKiB) // N times r blocks of 128 bytes
	return func(password []byte) bool {
		got, err := yescrypt.Hash(password, []byte(text))
		return err == nil && equal(got, []byte(text))
	}, err
}
