package pack

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/quorumail/quorumail/store"
)

const (
	chunkBytes = 64 << 10
	tagBytes   = 16
)

// ErrDamaged means that the object store answered, but the object is missing, too short or altered.
var ErrDamaged = errors.New("the object is missing or damaged")

// Source reads objects. objects.Bucket implements it.
type Source interface {
	// GetRange returns store.ErrNotFound for an object that is missing or too short.
	GetRange(ctx context.Context, name string, offset, length int64) (io.ReadCloser, error)
}

// Object identifies a pack.
type Object struct {
	Name      string
	SizeBytes int64
	TierKey   []byte
}

// Body is the place of one encrypted body in a pack.
type Body struct {
	ID             store.BodyID
	Offset, Length int64
}

func (b Body) end() int64 { return b.Offset + b.Length }

// EncryptedBytes returns how many bytes of a pack a container takes.
func EncryptedBytes(containerBytes int64) int64 {
	return containerBytes + (containerBytes+chunkBytes-1)/chunkBytes*tagBytes
}

func (o Object) cipher() (cipher.AEAD, error) {
	key, err := hkdf.Key(sha256.New, o.TierKey, nil, "quorumail pack 1 "+o.Name, 32)
	if err != nil {
		return nil, err
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCM(block)
}

func nonce(offset int64) []byte {
	return binary.BigEndian.AppendUint64(make([]byte, 4, 12), uint64(offset))
}

func (b Body) additionalData() []byte {
	return binary.BigEndian.AppendUint64(b.ID[:], uint64(b.Length))
}

// encrypt reads a container from in, and writes it as the body b.
func encrypt(aead cipher.AEAD, b Body, in io.Reader, out io.Writer) error {
	buffer, data := make([]byte, min(b.Length, chunkBytes+tagBytes)), b.additionalData()
	for at := b.Offset; at < b.end(); at += chunkBytes + tagBytes {
		chunk := buffer[:min(b.end()-at-tagBytes, chunkBytes)]
		if _, err := io.ReadFull(in, chunk); err != nil {
			return err
		}
		if _, err := out.Write(aead.Seal(chunk[:0], nonce(at), chunk, data)); err != nil {
			return err
		}
	}
	return nil
}

// decrypt reads the body b from in, and writes its container. It writes only authenticated bytes.
func decrypt(aead cipher.AEAD, b Body, in io.Reader, out io.Writer) error {
	buffer, data := make([]byte, min(b.Length, chunkBytes+tagBytes)), b.additionalData()
	for at := b.Offset; at < b.end(); at += chunkBytes + tagBytes {
		chunk := buffer[:min(b.end()-at, chunkBytes+tagBytes)]
		if _, err := io.ReadFull(in, chunk); err != nil {
			return classify(err)
		}
		plain, err := aead.Open(chunk[:0], nonce(at), chunk, data)
		if err != nil {
			return fmt.Errorf("%w: the bytes at offset %d fail authentication", ErrDamaged, at)
		}
		if _, err := out.Write(plain); err != nil {
			return err
		}
	}
	return nil
}

// classify turns a Source's store.ErrNotFound into ErrDamaged. It must not pass on, because it would
// tell a client that the message no longer exists (T4).
func classify(err error) error {
	if errors.Is(err, store.ErrNotFound) {
		return ErrDamaged
	}
	return err
}
