package ui_test

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/ecdh"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// trustedFile holds the certificate of mock servers that the nodes trust.
const trustedFile = "trusted.pem"

var trustedCertificate tls.Certificate

func trustMockServers(dir string) error {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	template := &x509.Certificate{NotAfter: time.Now().AddDate(1, 0, 0), IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return err
	}
	trustedCertificate = tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}
	return os.WriteFile(filepath.Join(dir, trustedFile), pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), 0o600)
}

// pushService stands in for a browser vendor's push service, which tests cannot reach.
type pushService struct {
	url    string
	key    *ecdh.PrivateKey
	secret []byte
	posts  chan []byte
}

func newPushService(a *account) *pushService {
	t := a.t
	key, err := ecdh.P256().GenerateKey(rand.Reader)
	must(t, err)
	s := &pushService{key: key, secret: []byte(rand.Text()[:16]), posts: make(chan []byte, 100)}
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		s.posts <- body
		w.WriteHeader(http.StatusCreated)
	}))
	server.TLS = &tls.Config{Certificates: []tls.Certificate{trustedCertificate}}
	server.StartTLS()
	t.Cleanup(server.Close)
	s.url = server.URL
	a.set("web.push_servers", strings.TrimPrefix(s.url, "https://"))
	return s
}

// script makes the page's PushManager return subscriptions of this service.
func (s *pushService) script() string {
	encode := base64.RawURLEncoding.EncodeToString
	subscription := object{"endpoint": s.url + "/device", "keys": object{"p256dh": encode(s.key.PublicKey().Bytes()), "auth": encode(s.secret)}}
	return fmt.Sprintf("PushManager.prototype.getSubscription = async () => null; PushManager.prototype.subscribe = async () => ({toJSON: () => (%s)})", js(subscription))
}

// next waits for a push message, and decrypts it as a browser does (RFC 8291 §3.4).
func (s *pushService) next(t *testing.T) string {
	t.Helper()
	eventually(t, "a push message", func() bool { return len(s.posts) > 0 })
	body := <-s.posts
	salt, senderKey, sealed := body[:16], body[21:86], body[86:]
	sender, err := ecdh.P256().NewPublicKey(senderKey)
	must(t, err)
	shared, err := s.key.ECDH(sender)
	must(t, err)
	derive := func(secret, salt []byte, info string, size int) []byte {
		key, err := hkdf.Key(sha256.New, secret, salt, info, size)
		must(t, err)
		return key
	}
	material := derive(shared, s.secret, "WebPush: info\x00"+string(slices.Concat(s.key.PublicKey().Bytes(), senderKey)), 32)
	block, err := aes.NewCipher(derive(material, salt, "Content-Encoding: aes128gcm\x00", 16))
	must(t, err)
	gcm, err := cipher.NewGCM(block)
	must(t, err)
	plain, err := gcm.Open(nil, derive(material, salt, "Content-Encoding: nonce\x00", 12), sealed, nil)
	must(t, err)
	return strings.TrimRight(string(plain), "\x00\x02")
}
