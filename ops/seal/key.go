package seal

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/durable"
)

// File is the name of the key's file in the data folder: 32 bytes, for the node's user alone.
const File = "secrets.key"

const (
	keyBytes   = 32
	keyIDBytes = 8
	// sealedFormat begins what is sealed; behind it the key's id, the nonce, and the text with its tag.
	sealedFormat = 1
)

// What is in the way of a secret.
var (
	ErrNoKey    = i18n.Errorf(nil, "secrets.no-key", "this node does not have the cluster's secrets.key")
	ErrOtherKey = i18n.Errorf(nil, "secrets.other-key", "it was encrypted with a different secrets.key")
)

// Key is a key, ready for use.
type Key struct {
	raw  []byte
	id   [keyIDBytes]byte
	aead cipher.AEAD
}

// ParseKey makes a key of its file's content. store.ErrInvalid.
func ParseKey(raw []byte) (*Key, error) {
	if len(raw) != keyBytes {
		return nil, store.Errorf(store.ErrInvalid, "%s has %d bytes, but must have %d", File, len(raw), keyBytes)
	}
	block, err := aes.NewCipher(raw)
	if err != nil {
		return nil, err
	}
	aead, err := cipher.NewGCM(block)
	if err != nil {
		return nil, err
	}
	mac := hmac.New(sha256.New, raw)
	mac.Write([]byte("id of secrets.key"))
	return &Key{raw: raw, id: [keyIDBytes]byte(mac.Sum(nil)), aead: aead}, nil
}

// RandomKey is the content of a new key's file.
func RandomKey() []byte {
	raw := make([]byte, keyBytes)
	_, _ = rand.Read(raw) // never fails: crypto/rand ends the program instead
	return raw
}

// Content is what the key's file holds.
func (k *Key) Content() []byte { return k.raw }

// ID is the key's id in hex, which may be shown: it says nothing of the key.
func (k *Key) ID() string { return hex.EncodeToString(k.id[:]) }

// Seal encrypts a secret under a name, without which it is not opened: no secret can be passed off as another.
func (k *Key) Seal(name string, secret []byte) []byte {
	out := append([]byte{sealedFormat}, k.id[:]...)
	nonce := make([]byte, k.aead.NonceSize())
	_, _ = rand.Read(nonce) // never fails, as above
	return k.aead.Seal(append(out, nonce...), nonce, secret, []byte(name))
}

// Open decrypts what was sealed under a name. ErrOtherKey; any other error means damage.
func (k *Key) Open(name string, sealed []byte) ([]byte, error) {
	head := 1 + keyIDBytes
	if len(sealed) < head+k.aead.NonceSize() || sealed[0] != sealedFormat {
		return nil, fmt.Errorf("decrypt secret %s: it is damaged or in an unknown format", name)
	}
	if id := [keyIDBytes]byte(sealed[1:head]); id != k.id {
		return nil, i18n.Errorf(nil, "secrets.undecryptable", "decrypt secret %s: %w (key ID %x; this node has %s)", name, ErrOtherKey, id, k.ID())
	}
	nonce, text := sealed[head:head+k.aead.NonceSize()], sealed[head+k.aead.NonceSize():]
	secret, err := k.aead.Open(nil, nonce, text, []byte(name))
	if err != nil {
		return nil, fmt.Errorf("decrypt secret %s: %w", name, err)
	}
	return secret, nil
}

// Sealer seals and opens with the cluster's key as this node has it: none at first, until it is known to be the right one.
type Sealer struct {
	key atomic.Pointer[Key]
}

// Use takes a key into use; nil for none.
func (s *Sealer) Use(k *Key) { s.key.Store(k) }

// HasKey tells whether there is one.
func (s *Sealer) HasKey() bool { return s.key.Load() != nil }

// FileContent is what the key's file must hold at another node of the cluster; nil while this one does not have the key.
func (s *Sealer) FileContent() []byte {
	if k := s.key.Load(); k != nil {
		return k.raw
	}
	return nil
}

func (s *Sealer) loaded() (*Key, error) {
	if k := s.key.Load(); k != nil {
		return k, nil
	}
	return nil, i18n.Errorf(store.ErrUnavailable, "secrets.fetching-key", "%w yet; it is requesting the key from the other nodes (see: quorumail status)", ErrNoKey)
}

// Seal encrypts a secret for the replicated state. store.ErrUnavailable while this node does not have the key.
func (s *Sealer) Seal(name string, secret []byte) ([]byte, error) {
	k, err := s.loaded()
	if err != nil {
		return nil, err
	}
	return k.Seal(name, secret), nil
}

// Open decrypts a secret of the replicated state. store.ErrUnavailable while this node does not have the key; ErrOtherKey.
func (s *Sealer) Open(name string, sealed []byte) ([]byte, error) {
	k, err := s.loaded()
	if err != nil {
		return nil, err
	}
	return k.Open(name, sealed)
}

// Secret is a secret of the replicated state that only the cluster's key opens.
type Secret struct {
	What   string // it is, for people
	Name   string // under which it was sealed
	Sealed []byte
}

// ReadFile reads the key of a data folder; nil when there is none.
func ReadFile(dataDir string) (*Key, error) {
	raw, err := os.ReadFile(filepath.Join(dataDir, File))
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read the cluster's encryption key: %w", err)
	}
	return ParseKey(raw)
}

// WriteFile keeps a key in a data folder. One that is there already is put aside, not lost.
func WriteFile(dataDir string, raw []byte) error {
	path := filepath.Join(dataDir, File)
	switch old, err := os.ReadFile(path); {
	case err == nil && string(old) == string(raw):
		return nil
	case err == nil:
		if err := durable.Rename(path, path+".replaced"); err != nil {
			return fmt.Errorf("rename the previous %s: %w", File, err)
		}
	case !errors.Is(err, os.ErrNotExist):
		return fmt.Errorf("read the cluster's encryption key: %w", err)
	}
	return durable.WriteFile(path, raw, 0o600)
}

// MakeFile makes a key where there is none.
func MakeFile(dataDir string) error {
	if k, err := ReadFile(dataDir); err != nil || k != nil {
		return err
	}
	return WriteFile(dataDir, RandomKey())
}
