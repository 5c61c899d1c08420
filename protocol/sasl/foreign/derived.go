package foreign

import (
	"cmp"
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"hash"
	"strings"

	"golang.org/x/crypto/argon2"

	"github.com/quorumail/quorumail/internal/lazy"
)

// The notations of key derivation functions.
var (
	argon2Form    = lazy.Regexp(`^\$argon2(id|i)\$v=19\$m=(\d+),t=(\d+),p=(\d+)\$([\w+/]+)\$([\w+/]+)$`)
	scramForm     = lazy.Regexp(`^(\d+),([\w+/=]+),([\w+/=]{44}),[\w+/=]{44}$`)
	barePBKDF2    = lazy.Regexp(`^\$?(pbkdf2(?:[-_]sha\d{1,3})?)\$`)
	dovecotPBKDF2 = lazy.Regexp(`^\$1\$([!-#%-~]+)\$(\d+)\$([[:xdigit:]]{40})$`)
	djangoPBKDF2  = lazy.Regexp(`^pbkdf2_sha\d+\$(\d+)\$([!-#%-~]+)\$([\w+/=]+)$`)
	ldapPBKDF2    = lazy.Regexp(`^(?:\$pbkdf2(?:-sha\d+)?\$)?(\d+)\$([\w.+/=]+)\$([\w.+/=]+)$`) // Passlib's too
)

func parseArgon2(text string) (matcher, error) {
	m := argon2Form().FindStringSubmatch(text)
	if m == nil {
		return nil, errDamaged
	}
	memory, errMemory := cost("KiB of memory", m[2], maxMemoryKiB)
	passes, errPasses := cost("passes", m[3], maxArgon2KiB/max(memory, 1<<10))
	lanes, errLanes := cost("lanes", m[4], maxArgon2Lanes)
	salt, want := unbase64(m[5]), unbase64(m[6])
	if len(salt) < 8 || len(want) == 0 || len(want)%16 != 0 {
		return nil, errDamaged
	}
	derive := argon2.IDKey
	if m[1] == "i" {
		derive = argon2.Key
	}
	return func(password []byte) bool {
		return equal(derive(password, salt, uint32(passes), uint32(memory), uint8(lanes), uint32(len(want))), want)
	}, cmp.Or(errMemory, errPasses, errLanes)
}

func parsePBKDF2(newHash func() hash.Hash, text string) (matcher, error) {
	var rounds string
	var salt, want []byte
	if m := dovecotPBKDF2().FindStringSubmatch(text); m != nil {
		rounds, salt = m[2], []byte(m[1])
		want, _ = hex.DecodeString(m[3]) // the pattern lets nothing else through
	} else if m := djangoPBKDF2().FindStringSubmatch(text); m != nil {
		rounds, salt, want = m[1], []byte(m[2]), unbase64(m[3])
	} else if m := ldapPBKDF2().FindStringSubmatch(text); m != nil {
		rounds, salt, want = m[1], unbase64(m[2]), unbase64(m[3])
	}
	if len(salt) == 0 || len(want) != newHash().Size() {
		return nil, errDamaged
	}
	n, err := cost("rounds", rounds, maxPBKDF2Rounds)
	return func(password []byte) bool {
		got, err := pbkdf2.Key(newHash, string(password), salt, n, len(want))
		return err == nil && equal(got, want)
	}, err
}

// parseSCRAM reads rounds, salt, StoredKey and ServerKey (RFC 5802 §3).
func parseSCRAM(text string) (matcher, error) {
	m := scramForm().FindStringSubmatch(text)
	if m == nil || unbase64(m[2]) == nil || unbase64(m[3]) == nil {
		return nil, errDamaged
	}
	n, err := cost("rounds", m[1], maxPBKDF2Rounds)
	return func(password []byte) bool {
		salted, err := pbkdf2.Key(sha256.New, string(password), unbase64(m[2]), n, sha256.Size)
		clientKey := hmac.New(sha256.New, salted)
		clientKey.Write([]byte("Client Key"))
		stored := sha256.Sum256(clientKey.Sum(nil))
		return err == nil && equal(stored[:], unbase64(m[3]))
	}, err
}

// unbase64 takes padding or none, and "." for "+"; nil: it is something else.
func unbase64(text string) []byte {
	raw, err := base64.RawStdEncoding.DecodeString(strings.ReplaceAll(strings.TrimRight(text, "="), ".", "+"))
	if err != nil {
		return nil
	}
	return raw
}
