//go:build linux

package packaging

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"net/mail"
	"slices"
	"strings"
	"time"

	"github.com/emersion/go-sasl"
	"github.com/emersion/go-smtp"
	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"
)

// A remoteServer is the mail server of remoteDomain.
type remoteServer struct {
	subjects transcript // of the received messages, one per line
}

// startRemoteServer starts accepting mail for remoteDomain. Until then, such mail stays queued.
func (s *site) startRemoteServer() *remoteServer {
	r := new(remoteServer)
	server := smtp.NewServer(smtp.BackendFunc(func(*smtp.Conn) (smtp.Session, error) { return r, nil }))
	server.Domain = "mx." + remoteDomain
	go server.Serve(s.listen("25"))
	s.t.Cleanup(func() { server.Close() })
	return r
}

func (*remoteServer) Reset()                               {}
func (*remoteServer) Logout() error                        { return nil }
func (*remoteServer) Mail(string, *smtp.MailOptions) error { return nil }
func (*remoteServer) Rcpt(string, *smtp.RcptOptions) error { return nil }

func (r *remoteServer) Data(data io.Reader) error {
	msg, err := mail.ReadMessage(data)
	if err == nil {
		fmt.Fprintln(&r.subjects, msg.Header.Get("Subject"))
	}
	return err
}

// received returns an error unless the server has received exactly these messages.
func (r *remoteServer) received(subjects ...string) error {
	got := strings.FieldsFunc(r.subjects.String(), func(c rune) bool { return c == '\n' })
	if slices.Sort(got); !slices.Equal(got, slices.Sorted(slices.Values(subjects))) {
		return fmt.Errorf("the remote server has received %q, want %q", got, subjects)
	}
	return nil
}

// submit sends a message from the user to remoteDomain, and returns its subject.
func (m *machine) submit() string {
	t := m.t
	t.Helper()
	msg := newMessage()
	msg.from, msg.to = user, strings.ToLower(msg.messageID) // a new recipient each time
	conn, err := m.connectTLS("465")
	must(t, err)
	c := smtp.NewClient(conn)
	defer c.Close()
	must(t, c.Auth(sasl.NewPlainClient("", user, password)))
	must(t, c.SendMail(msg.from, []string{msg.to}, strings.NewReader(msg.String())))
	return msg.subject
}

// startS3 serves the bucket "backups" at https://s3.example.net, and returns the server's
// self-signed certificate.
func (s *site) startS3() []byte {
	t := s.t
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	template := &x509.Certificate{DNSNames: []string{"s3." + remoteDomain}, NotAfter: time.Now().Add(24 * time.Hour)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	must(t, err)
	config := &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}}

	backend := s3mem.New()
	must(t, backend.CreateBucket("backups"))
	go http.Serve(tls.NewListener(s.listen("443"), config), gofakes3.New(backend).Server())
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
}

// trust adds a certificate to the system's CAs, with the tool from ca-certificates.
func (m *machine) trust(certificate []byte) {
	m.t.Helper()
	m.writeFile("/usr/local/share/ca-certificates/site.crt", certificate, 0o644)
	m.run("sudo update-ca-certificates")
}
