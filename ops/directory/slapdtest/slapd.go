package slapdtest

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	_ "embed"
	"encoding/pem"
	"fmt"
	"hash/crc32"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorumail/quorumail/internal/porttest"
)

// What every server has.
const (
	Domain    = "office.test"
	BaseDN    = "dc=office,dc=test"
	ServiceDN = "cn=mail," + BaseDN
	LimitedDN = "cn=limited," + BaseDN // gets 500 entries, paged or not
	Password  = "service-secret"       // of both
)

var (
	//go:embed slapd.conf
	configuration string
	//go:embed base.ldif
	base string
)

// Server is a running slapd.
type Server struct {
	URL, SecureURL string // ldap:// and ldaps://
	CA, CAFile     string // its certificate

	t       testing.TB
	dir     string
	process *os.Process
	ended   chan struct{}
}

// DN is that of a user or a group.
func DN(name string) string { return "cn=" + name + "," + BaseDN }

// User is the LDIF of a user with the address name@Domain, the password "name-secret", and further lines. Its id is the same on every server.
func User(name string, lines ...string) string {
	return fmt.Sprintf("dn: %s\nobjectClass: inetOrgPerson\nobjectClass: extensibleObject\ncn: %[2]s\nsn: %[2]s\nuid: %[2]s\nmail: %[2]s@%[3]s\nuserPassword: %[2]s-secret\n", DN(name), name, Domain) +
		fmt.Sprintf("entryUUID: %08x-0000-1000-8000-000000000000\n%s\n\n", crc32.ChecksumIEEE([]byte(name)), strings.Join(lines, "\n"))
}

// Group is the LDIF of a group with the address name@Domain.
func Group(name string, members ...string) string {
	ldif := fmt.Sprintf("dn: %s\nobjectClass: groupOfNames\nobjectClass: extensibleObject\ncn: %[2]s\nmail: %[2]s@%[3]s\n", DN(name), name, Domain)
	for _, m := range members {
		ldif += "member: " + DN(m) + "\n"
	}
	return ldif + "\n"
}

// Start runs a server with some entries.
func Start(t testing.TB, entries ...string) *Server {
	if _, benchmark := t.(*testing.B); !benchmark && os.Getenv("QUORUMAIL_LONG") == "" {
		t.Skip("runs slapd: set QUORUMAIL_LONG=1")
	}
	s := &Server{t: t, dir: t.TempDir()}
	s.makeCertificate()
	s.run(base+"\n"+strings.Join(entries, ""), "/usr/sbin/slapadd", "-q", "-f", s.write("slapd.conf", strings.ReplaceAll(configuration, "@DIR@", s.dir)))
	s.choosePorts()
	s.Restart()
	return s
}

// Settings are those of a directory at this server.
func (s *Server) Settings() map[string]string {
	return map[string]string{"domain": Domain, "url": s.URL, "ca": s.CA, "base-dn": BaseDN, "bind-dn": ServiceDN, "timeout": "1m"}
}

// Restart starts a server that was killed, and waits until it listens.
func (s *Server) Restart() {
	var said bytes.Buffer
	cmd := exec.Command("/usr/sbin/slapd", "-d", "none", "-f", filepath.Join(s.dir, "slapd.conf"), "-h", s.URL+" "+s.SecureURL)
	cmd.Stderr = &said
	s.must(cmd.Start())
	ended := make(chan struct{})
	s.process, s.ended = cmd.Process, ended
	go func() { _ = cmd.Wait(); close(ended) }() // it is always killed
	s.t.Cleanup(s.Kill)
	for {
		if c, err := net.Dial("tcp", strings.TrimPrefix(s.SecureURL, "ldaps://")); err == nil {
			c.Close()
			return
		}
		select {
		case <-ended:
			s.t.Fatalf("slapd ended: %s", &said)
		case <-time.After(20 * time.Millisecond):
		}
	}
}

// Kill ends the server at once.
func (s *Server) Kill() {
	_ = s.process.Kill() // it may have ended before
	<-s.ended
}

// Freeze makes the server take connections and answer nothing, until thaw is called.
func (s *Server) Freeze() (thaw func()) {
	s.must(s.process.Signal(syscall.SIGSTOP))
	return func() { s.must(s.process.Signal(syscall.SIGCONT)) }
}

// Replace gives an entry's attribute other values, or none.
func (s *Server) Replace(name, attribute string, values ...string) {
	lines := "changetype: modify\nreplace: " + attribute
	for _, v := range values {
		lines += "\n" + attribute + ": " + v
	}
	s.Change(name, lines)
}

// Change applies LDIF to an entry.
func (s *Server) Change(name, lines string) {
	s.run("dn: "+DN(name)+"\n"+lines+"\n", "ldapmodify", "-x", "-H", s.SecureURL, "-D", DN("admin"), "-w", "admin-secret")
}

func (s *Server) run(input, program string, args ...string) {
	cmd := exec.Command(program, args...)
	cmd.Stdin, cmd.Env = strings.NewReader(input), append(os.Environ(), "LDAPTLS_CACERT="+s.CAFile)
	if out, err := cmd.CombinedOutput(); err != nil {
		s.t.Fatalf("%s (Debian's slapd and ldap-utils): %v\n%s", program, err, out)
	}
}

// choosePorts reserves the ports, so that they are still free after a kill.
func (s *Server) choosePorts() {
	s.URL = "ldap://" + porttest.ReserveAt(s.t, host).String()
	s.SecureURL = "ldaps://" + porttest.ReserveAt(s.t, host).String()
}

const host = "127.0.3.89"

func (s *Server) makeCertificate() {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	s.must(err)
	template := &x509.Certificate{Subject: pkix.Name{CommonName: rand.Text()}, IPAddresses: []net.IP{net.ParseIP(host)}, IsCA: true, BasicConstraintsValid: true,
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(24 * time.Hour)}
	cert, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	s.must(err)
	secret, err := x509.MarshalPKCS8PrivateKey(key)
	s.must(err)
	s.CA = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert}))
	s.CAFile = s.write("cert.pem", s.CA)
	s.write("key.pem", string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: secret})))
}

func (s *Server) write(name, content string) (path string) {
	path = filepath.Join(s.dir, name)
	s.must(os.WriteFile(path, []byte(content), 0o600))
	return path
}

func (s *Server) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}
