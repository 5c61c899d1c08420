package repository

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"strings"

	"filippo.io/age"

	"github.com/quorumail/quorumail/protocol/textfile"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/durable"
)

const maxKeyFileBytes = 64 << 10

// MakeKeyFile writes a new key as age-keygen does, unless the file is there.
func MakeKeyFile(path string) error {
	if _, err := os.Lstat(path); !errors.Is(err, os.ErrNotExist) {
		return err
	}
	file, err := NewKeyFile()
	if err != nil {
		return err
	}
	return durable.WriteFile(path, file, 0o600)
}

// NewKeyFile generates a key, and returns the content of its file.
func NewKeyFile() ([]byte, error) {
	key, err := age.GenerateX25519Identity()
	if err != nil {
		return nil, err
	}
	return fmt.Appendf(nil, "# The key of Quorumail's backups. Without it they cannot be read.\n%s\n", key), nil
}

// ReadKeyFile gives the key in a file, whatever editor saved it.
func ReadKeyFile(path string) (string, error) {
	raw, err := durable.OS.ReadFile(path, maxKeyFileBytes)
	if err != nil {
		return "", err
	}
	key, err := KeyIn(raw)
	if err != nil {
		return "", fmt.Errorf("%s: %w", path, err)
	}
	return key, nil
}

// KeyIn returns the key in the content of a key file.
func KeyIn(file []byte) (string, error) {
	text, _ := textfile.Decode(file) // what is no text has no key in it, which is said below
	key, err := parseKey(string(text))
	if err != nil {
		return "", err
	}
	return key.String(), nil
}

func parseKey(text string) (*age.X25519Identity, error) {
	for line := range strings.Lines(text) {
		if key, err := age.ParseX25519Identity(strings.ToUpper(strings.TrimSpace(line))); err == nil {
			return key, nil
		}
	}
	return nil, store.Errorf(store.ErrInvalid, "not an age secret key: expected a line that begins with AGE-SECRET-KEY-1")
}

func keyDigest(key *age.X25519Identity) string {
	if key == nil {
		return ""
	}
	return fmt.Sprintf("%x", sha256.Sum256([]byte(key.Recipient().String())))
}
