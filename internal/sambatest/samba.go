package sambatest

import (
	"bytes"
	"crypto/tls"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/go-ldap/ldap/v3"
)

// The domain. Its NetBIOS name cannot be derived from its DNS name.
const (
	Realm    = "corp.office.test"
	NetBIOS  = "OFFICE"
	HostName = "dc1." + Realm
	BaseDN   = "DC=corp,DC=office,DC=test"
	Password = "Mat-khau-2026" // of the administrator, and of all users
)

// Server is a running domain controller.
type Server struct {
	IP string

	t     testing.TB
	dir   string
	stop  func()
	admin *ldap.Conn
}

// Start provisions a domain and serves it on a loopback address whose LDAP ports are free.
func Start(t testing.TB, ip string) *Server {
	if os.Getenv("QUORUMAIL_LONG") == "" {
		t.Skip("runs Samba: set QUORUMAIL_LONG=1")
	}
	if os.Geteuid() != 0 {
		t.Skip("Samba needs root")
	}
	s := &Server{IP: ip, t: t, dir: t.TempDir()}
	empty := filepath.Join(s.dir, "empty.conf") // instead of the machine's smb.conf
	s.must(os.WriteFile(empty, nil, 0o600))
	provision := exec.Command("samba-tool", "domain", "provision", "--configfile="+empty, "--targetdir="+s.dir, "--server-role=dc",
		"--realm="+Realm, "--domain="+NetBIOS, "--host-name=dc1", "--host-ip="+ip, "--dns-backend=NONE", "--adminpass="+Password)
	provision.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET}
	if out, err := provision.CombinedOutput(); err != nil {
		t.Fatalf("samba-tool (Debian's samba-ad-dc and samba-ad-provision): %v\n%s", err, out)
	}
	s.run()
	t.Cleanup(func() { s.stop() })
	s.extendSchema()
	return s
}

// TLSFile returns the path of "cert.pem" or "ca.pem".
func (s *Server) TLSFile(name string) string { return filepath.Join(s.dir, "private", "tls", name) }

// ReplaceCertificate restarts the server with a newly generated certificate.
func (s *Server) ReplaceCertificate() {
	s.stop()
	s.must(os.RemoveAll(s.TLSFile("")))
	s.must(os.Mkdir(s.TLSFile(""), 0o700))
	s.run()
}

func (s *Server) run() {
	args := []string{"--interactive", "--model=single", "--configfile=" + filepath.Join(s.dir, "etc", "smb.conf"), "--log-basename=" + s.dir}
	for _, option := range []string{"server services=ldap", "interfaces=" + s.IP + "/8", "bind interfaces only=yes",
		"pid directory=" + s.dir, "ncalrpc dir=" + filepath.Join(s.dir, "ncalrpc"), "dsdb:schema update allowed=true"} {
		args = append(args, "--option="+option)
	}
	var output bytes.Buffer
	cmd := exec.Command("/usr/sbin/samba", args...)
	cmd.Stdout, cmd.Stderr = &output, &output
	_, err := cmd.StdinPipe() // Samba exits when it is closed, so it does not outlive a test that crashes
	s.must(err)
	s.must(cmd.Start())
	ended := make(chan struct{})
	go func() { _ = cmd.Wait(); close(ended) }() // it is always killed
	s.stop = func() {
		if s.admin != nil {
			s.admin.Close()
		}
		_ = cmd.Process.Kill() // it may have ended before
		<-ended
	}
	for s.connect() != nil {
		select {
		case <-ended:
			s.t.Fatalf("samba ended: %s", &output)
		case <-time.After(50 * time.Millisecond):
		}
	}
	s.must(s.admin.Bind("Administrator@"+Realm, Password))
}

func (s *Server) connect() (err error) {
	s.admin, err = ldap.DialURL("ldaps://"+net.JoinHostPort(s.IP, "636"), ldap.DialWithTLSConfig(&tls.Config{InsecureSkipVerify: true}))
	return err
}

// extendSchema adds Exchange's attributes, with their syntaxes, under the enterprise number that
// is reserved for documentation.
func (s *Server) extendSchema() {
	const schema = ",CN=Schema,CN=Configuration," + BaseDN
	var names []string
	for i, a := range []struct{ name, syntax, omSyntax string }{
		{"msExchRecipientTypeDetails", "2.5.5.16", "65"},
		{"targetAddress", "2.5.5.12", "64"},
		{"mDBUseDefaults", "2.5.5.8", "1"},
		{"mDBOverHardQuotaLimit", "2.5.5.9", "2"},
	} {
		s.add("CN="+a.name+schema, "objectClass", "attributeSchema", "attributeID", fmt.Sprint("1.3.6.1.4.1.32473.1.", i+1),
			"lDAPDisplayName", a.name, "attributeSyntax", a.syntax, "oMSyntax", a.omSyntax, "isSingleValued", "TRUE")
		names = append(names, a.name)
	}
	s.replace("", "schemaUpdateNow", "1")
	for _, class := range []string{"User", "Contact"} {
		change := ldap.NewModifyRequest("CN="+class+schema, nil)
		change.Add("mayContain", names)
		s.must(s.admin.Modify(change))
	}
	s.replace("", "schemaUpdateNow", "1")
}

func (s *Server) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}
