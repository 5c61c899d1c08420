package push

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/ecdh"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"slices"
	"strings"
)

// deviceKeys keep messages from the push service (RFC 8291). The libraries for that cannot also send without them, as JMAP must.
type deviceKeys struct{ P256dh, Auth string }

func (k *deviceKeys) parse() (public *ecdh.PublicKey, secret []byte, err error) {
	point, badPoint := base64.RawURLEncoding.DecodeString(strings.TrimRight(k.P256dh, "="))
	secret, badSecret := base64.RawURLEncoding.DecodeString(strings.TrimRight(k.Auth, "="))
	if badPoint != nil || badSecret != nil || len(secret) != 16 {
		return nil, nil, errors.New("invalid push encryption keys")
	}
	public, err = ecdh.P256().NewPublicKey(point)
	return public, secret, err
}

func (k *deviceKeys) encrypt(message []byte) ([]byte, error) {
	own, err := ecdh.P256().GenerateKey(rand.Reader)
	if err != nil {
		return nil, err
	}
	salt := make([]byte, 16)
	rand.Read(salt)
	return k.encryptWith(own, salt, message)
}

// encryptWith makes the one record of a message (RFC 8291 §3.4, §4).
func (k *deviceKeys) encryptWith(own *ecdh.PrivateKey, salt, message []byte) ([]byte, error) {
	device, secret, err := k.parse()
	if err != nil {
		return nil, err
	}
	shared, err := own.ECDH(device)
	if err != nil {
		return nil, err
	}
	public := own.PublicKey().Bytes()
	material, err := hkdf.Key(sha256.New, shared, secret, "WebPush: info\x00"+string(device.Bytes())+string(public), 32)
	if err != nil {
		return nil, err
	}
	gcm, nonce, err := contentCipher(material, salt)
	if err != nil {
		return nil, err
	}
	const recordBytes, lastRecord = 4096, 2
	header := slices.Concat(salt, binary.BigEndian.AppendUint32(nil, recordBytes), []byte{byte(len(public))}, public)
	return gcm.Seal(header, nonce, append(slices.Clip(message), lastRecord), nil), nil
}

// contentCipher is RFC 8188 §2.2 and §2.3.
func contentCipher(material, salt []byte) (gcm cipher.AEAD, nonce []byte, err error) {
	key, err := hkdf.Key(sha256.New, material, salt, "Content-Encoding: aes128gcm\x00", 16)
	if err != nil {
		return nil, nil, err
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, nil, err
	}
	if nonce, err = hkdf.Key(sha256.New, material, salt, "Content-Encoding: nonce\x00", 12); err == nil {
		gcm, err = cipher.NewGCM(block)
	}
	return gcm, nonce, err
}
