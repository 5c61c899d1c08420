package main

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/go-ldap/ldap/v3"

	"github.com/quorumail/quorumail/internal/sambatest"
	"github.com/quorumail/quorumail/internal/tlspin"
	"github.com/quorumail/quorumail/ops/admin"
)

// sambaSite is one node whose domain office.test comes from a Samba domain controller.
type sambaSite struct {
	*guardSite
	dc   *sambatest.Server
	line commandLine
}

func TestSambaDomain(t *testing.T) {
	site := newGuardSite(t)
	dc := sambatest.Start(t, loopback(t))
	fillSambaDomain(dc)
	site.must("domain.add", fields{"name": "office.test"})
	for _, step := range []struct {
		name string
		run  func(sambaSite)
	}{
		{"pinning", sambaSite.pinning},
		{"recipients", sambaSite.recipients},
		{"login names", sambaSite.loginNames},
		{"conversion to a shared mailbox", sambaSite.conversion},
		{"changed certificate", sambaSite.changedCertificate},
	} {
		t.Run(step.name, func(t *testing.T) {
			own := *site
			own.t = t
			step.run(sambaSite{&own, dc, site.at(t, 0)})
		})
	}
}

func fillSambaDomain(dc *sambatest.Server) {
	const recipientType = "msExchRecipientTypeDetails"
	dc.AddUser("svc")
	dc.AddUser("nvan", "mail", "an@office.test", "userPrincipalName", "nguyen.an@login.test", "mDBUseDefaults", "TRUE", "mDBOverHardQuotaLimit", "1")
	dc.AddUser("binh", "mail", "binh@office.test", "mDBUseDefaults", "FALSE", "mDBOverHardQuotaLimit", "2048")
	dc.Add("user", "info", "sAMAccountName", "info", "mail", "info@office.test", recipientType, "4")
	dc.Add("user", "left", "mail", "left@office.test", recipientType, "1")
	dc.Add("user", "moved", "mail", "moved@office.test", recipientType, "128", "targetAddress", "SMTP:moved@far.test")
	dc.Add("user", "audit", "mail", "audit@office.test", recipientType, "4398046511104")
	dc.AddUser("HealthMailbox0a1b2c3", "mail", "health@office.test")
	dc.Add("user", "SystemMailbox{1f05a927}", "sAMAccountName", "SM_1f05a927", "mail", "system@office.test")
	dc.Add("contact", "Lawyer", "mail", "lawyer@far.test")
	dc.Add("contact", "Agent", "proxyAddresses", "SMTP:agent@office.test", "targetAddress", "smtp:agent@far.test")
	dc.Add("group", "sales", "mail", "sales@office.test", "member", sambatest.DN("binh"), "member", sambatest.DN("Lawyer"), "member", sambatest.DN("Agent"))
	dc.SetPrimaryGroup("binh", "sales") // which makes binh an ordinary member of Domain Users
	dc.Replace("Domain Users", "mail", "all@office.test")
}

// fingerprint returns the line that openssl prints for the server's certificate.
func (s sambaSite) fingerprint() string {
	return strings.TrimSpace(runTool(s.t, nil, "openssl", "x509", "-noout", "-fingerprint", "-sha256", "-in", s.dc.TLSFile("cert.pem")))
}

func (s sambaSite) pinning() {
	const password = sambatest.Password + "\n"
	add := func(scheme string, more ...string) []string {
		return append([]string{"directory", "add", "office.test", "--preset", "samba", "--url", scheme + "://" + s.dc.IP,
			"--base-dn", sambatest.BaseDN, "--bind-dn", "svc@" + sambatest.Realm, "--timeout", "1m"}, more...)
	}
	_, digits, _ := strings.Cut(s.fingerprint(), "=")
	for _, scheme := range []string{"ldaps", "ldap"} {
		s.line.bad(1, "--fingerprint "+digits, password, add(scheme)...)
		s.line.bad(1, "--fingerprint "+digits, password, add(scheme, "--fingerprint", strings.Repeat("00", 32))...)
		s.line.good(password, add(scheme, "--fingerprint", s.fingerprint(), "--dry-run")...)
	}
	if shown, err := s.typing("no\n", add("ldaps")...); err == nil || !strings.Contains(shown, digits) || strings.Contains(shown, "Password:") {
		s.t.Errorf("after declining the certificate: %v\n%s", err, shown)
	}
	if shown, err := s.typing("yes\n"+password, add("ldaps")...); err != nil {
		s.t.Fatalf("after confirming the certificate: %v\n%s", err, shown)
	}

	// Samba's own CA is enough where the host name resolves.
	ca, err := os.ReadFile(s.dc.TLSFile("ca.pem"))
	trust := tlspin.Trust{Roots: x509.NewCertPool()}
	if !trust.Roots.AppendCertsFromPEM(ca) {
		s.t.Fatalf("ca.pem has no certificate: %v", err)
	}
	conn, err := tls.Dial("tcp", s.dc.IP+":636", trust.Config(sambatest.HostName))
	if err != nil {
		s.t.Fatal(err)
	}
	conn.Close()
}

// typing runs a command whose standard input is a terminal.
func (s sambaSite) typing(input string, args ...string) (shown string, _ error) {
	master, tty := openTerminal(s.t)
	defer master.Close()
	defer tty.Close()
	if _, err := io.WriteString(master, input); err != nil {
		s.t.Fatal(err)
	}
	var out bytes.Buffer
	root := rootCommand()
	root.SetIn(tty)
	root.SetOut(&out)
	root.SetErr(&out)
	root.SetArgs(append(args, "--config", s.line.config))
	err := root.ExecuteContext(s.t.Context())
	return out.String(), err
}

func (s sambaSite) account(name string) admin.Account {
	return as[admin.Account](s.t, s.line.good("", "account", "show", name+"@office.test", "--json"))
}

func (s sambaSite) recipients() {
	if d := as[admin.Directory](s.t, s.line.good("", "directory", "show", "--json")); d.Accounts != 4 || len(d.Problems) > 0 {
		s.t.Errorf("want the accounts an, binh, info and left: %+v", d.SyncOutcome)
	}
	for _, to := range []string{"info", "all", "sales", "moved", "agent"} {
		if err := s.receive(to+"@office.test", to, "", "x"); err != nil {
			s.t.Errorf("mail to %s: %v", to, err)
		}
	}
	for _, to := range []string{"audit", "health", "system"} {
		if err := s.receive(to+"@office.test", to, "", "x"); err == nil {
			s.t.Errorf("mail to the system mailbox %s was accepted", to)
		}
	}
	for name, want := range map[string]int64{"info": 2, "an": 1, "binh": 2, "left": 0} {
		await(s.t, fmt.Sprint(want, " messages for ", name), func() bool { return s.account(name).Messages == want })
	}
	var forwarded []string
	await(s.t, "the forwarded messages", func() bool {
		forwarded = nil
		for _, a := range s.far.all() {
			forwarded = append(forwarded, a.to...)
		}
		return len(forwarded) >= 5
	})
	if slices.Sort(forwarded); strings.Join(forwarded, " ") != "agent@far.test agent@far.test lawyer@far.test moved@far.test moved@far.test" {
		s.t.Errorf("forwarded to %v", forwarded)
	}
	if an, binh := s.account("an"), s.account("binh"); an.QuotaBytes != 0 || binh.QuotaBytes != 2<<20 {
		s.t.Errorf("the quotas are %d and %d", an.QuotaBytes, binh.QuotaBytes)
	}
	s.line.bad(1, "shared mailbox", "", "directory", "test", `OFFICE\info`)
	s.line.bad(1, "goes to moved@far.test", "", "directory", "test", "moved")
}

func (s sambaSite) loginNames() {
	for _, name := range []string{"NVan", `office\nvan`, `CORP.office.test\nvan`, "Nguyen.An@login.test", "nvan@" + sambatest.Realm} {
		s.logInEverywhere(name)
	}
	s.dc.Replace("nvan", "sAMAccountName", "annv")
	s.line.good("", "directory", "sync")
	s.logInEverywhere(`OFFICE\annv`)
	for _, name := range []string{"nvan", `corp\annv`, "svc", "info"} {
		if loginOver("imap", s.node, devAccount(name, sambatest.Password)) == nil {
			s.t.Errorf("%s can log in", name)
		}
	}
}

func (s sambaSite) logInEverywhere(name string) {
	a := devAccount(name, sambatest.Password)
	check := func(protocol string, err error) {
		if err != nil {
			s.t.Errorf("%s login as %s: %v", protocol, name, err)
		}
	}
	check("IMAP", loginOver("imap", s.node, a))
	check("SMTP", loginOver("smtp", s.node, a))
	plain := base64.StdEncoding.EncodeToString([]byte("\x00" + name + "\x00" + a.Password))
	check("POP3", expectReply(s.node.POP3, "USER "+name+"\r\nPASS "+a.Password+"\r\nSTAT\r\nQUIT\r\n", "+OK 1 "))
	check("ManageSieve", expectReply(s.node.ManageSieve, `AUTHENTICATE "PLAIN" "`+plain+"\"\r\nLOGOUT\r\n", `OK "Logged in`))
	book, err := ldap.DialURL("ldaps://"+s.node.LDAPS, ldap.DialWithTLSConfig(&tls.Config{InsecureSkipVerify: true}))
	if check("LDAP", err); err == nil {
		check("LDAP", book.Bind(name, a.Password))
		book.Close()
	}
	s.cookie(a)
	if got := s.jmap(a).Session.Text("username"); got != "an@office.test" {
		s.t.Errorf("JMAP login as %s opens %s", name, got)
	}
}

// expectReply sends commands at once, and looks for a text in the replies.
func expectReply(address, commands, want string) error {
	conn, err := net.Dial("tcp", address)
	if err != nil {
		return err
	}
	defer conn.Close()
	r := bufio.NewReader(conn)
	_, _ = r.Peek(1) // the greeting comes first; a failure shows below
	fmt.Fprint(conn, commands)
	if said, err := io.ReadAll(r); !bytes.Contains(said, []byte(want)) {
		return fmt.Errorf("got %q, %v", said, err)
	}
	return nil
}

func (s sambaSite) conversion() {
	binh := devAccount("binh@office.test", sambatest.Password)
	cookie := s.cookie(binh)
	app := devAccount("binh", s.must("account.app-password.add", fields{"address": binh.Address, "label": "phone"}).Text("password"))
	ended := openSessions(s.t, s.devCluster, app.Address, app.Password)
	s.dc.Replace("binh", "msExchRecipientTypeDetails", "34359738368")
	s.dc.Replace("binh", "userAccountControl", "514")
	s.line.good("", "directory", "sync")
	ended("converted to a shared mailbox")
	if loginOver("imap", s.node, app) == nil || loginOver("imap", s.node, binh) == nil {
		s.t.Error("the former user can still log in")
	}
	if res, _ := s.post("/jmap/api", cookie, fields{}); res.StatusCode != http.StatusUnauthorized {
		s.t.Errorf("the webmail session gets %s", res.Status)
	}
	if err := s.receive(binh.Address, "later", "", "x"); err != nil {
		s.t.Fatal(err)
	}
	await(s.t, "delivery to the shared mailbox", func() bool { return s.account("binh").Messages == 3 })
}

func (s sambaSite) changedCertificate() {
	s.dc.ReplaceCertificate()
	_, digits, _ := strings.Cut(s.fingerprint(), "=")
	s.line.bad(75, "directory set --fingerprint "+digits, "", "directory", "sync")
	if err := loginOver("imap", s.node, devAccount("annv", sambatest.Password)); err != nil {
		s.t.Errorf("login with the cached password: %v", err)
	}
	s.line.bad(1, "password again", "", "directory", "set", "--fingerprint", digits)
	if shown, err := s.typing("yes\n"+sambatest.Password+"\n", "directory", "set"); err != nil || !strings.Contains(shown, "in sync") {
		s.t.Errorf("after confirming the new certificate: %v\n%s", err, shown)
	}
}
